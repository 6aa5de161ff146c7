package compat_test

import (
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/workflows"
)

// Released nodes refuse a start with a trace, so the client must leave the trace out.
func testReleasedNodesTakeTracedWork(t *testing.T) {
	ctx, received := harness.Within(t, 10*time.Minute), harness.StartCollector(t)
	c := startReleased(t, ctx, "7da67d52")
	defining, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer defining.Close()
	harness.Must(t, defining.Define(ctx, workflows.Definition{Name: "ship", Version: 1}))
	env := slices.Concat(harness.PatientExport, received.Env())
	harness.RunWith(t, env, c.Edri(), "--server", c.URLs()[0], "workflow", "start", "ship")
	harness.AppendWith(t, c, "order.placed", env...)
	for _, name := range []string{"start ship", "send order.placed"} {
		_, err := received.Await(ctx, name)
		harness.Must(t, err)
	}
}
