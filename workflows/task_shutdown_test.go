package workflows_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAResultAfterAShutdownCausesAWarning(t *testing.T) {
	t.Parallel()
	var logged bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		rows := workflows.NewStep("rows", func(ctx context.Context, _ struct{}) (int, error) {
			<-ctx.Done()
			return 10, nil
		})
		w := &world{T: t, Cluster: workflowstest.NewCluster(), flows: []workflows.Defined{stepFlow("import", rows, struct{}{})}}
		w.cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
		w.work()
		w.start("import", "r", nil)
		time.Sleep(time.Second)
		w.stop()
	})
	if !strings.Contains(logged.String(), "so it counts as complete") {
		t.Errorf("the log lacks the warning:\n%s", &logged)
	}
}
