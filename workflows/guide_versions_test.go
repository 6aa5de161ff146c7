package workflows_test

import (
	"context"
	"testing"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

var WelcomeV1 = workflows.Define("welcome", 1, func(ctx workflows.Context, name string) (string, error) {
	return "Hello, " + name, nil
})

var Welcome = workflows.Define("welcome", 2, func(ctx workflows.Context, name string) (string, error) {
	return "Welcome, " + name, nil
})

func TestGuideServesTwoVersions(t *testing.T) {
	t.Parallel()
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		for version, want := range []string{"Welcome, Ann", "Hello, Ann"} {
			start := workflows.Start{ID: "w", Type: "welcome", Version: uint32(version), Input: []byte(`"Ann"`)}
			if _, _, err := c.StartRun(ctx, start); err != nil {
				t.Fatal(err)
			}
			if got, err := Welcome.Attach(c, "w").Result(ctx); got != want {
				t.Errorf("a start of version %d: got %q, %v; want %q", version, got, err, want)
			}
		}
	}, WelcomeV1, Welcome)
}
