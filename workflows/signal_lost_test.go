package workflows_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestASignalThatOnlyALoserReceivesCausesAWarning(t *testing.T) {
	t.Parallel()
	for _, reads := range []bool{false, true} {
		var logged bytes.Buffer
		flow := flowOf("remind", func(ctx workflows.Context) (string, error) {
			approval := workflows.Go(ctx, workflows.Signals[string](ctx, "approved").Receive)
			_, _ = workflows.First(ctx, approval, workflows.After(ctx, time.Second))
			_ = workflows.Sleep(ctx, time.Minute)
			if reads {
				return approval.Get(ctx)
			}
			return "", nil
		})
		synctest.Test(t, func(t *testing.T) {
			w := &world{T: t, Cluster: workflowstest.NewCluster(), flows: []workflows.Defined{flow}}
			w.cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
			w.work()
			w.start("remind", "r", "")
			time.Sleep(2 * time.Second)
			w.succeeds(w.Signal("r", "approved", "yes"))
			w.wait("r")
			w.stop()
		})
		if strings.Contains(logged.String(), "a signal may be lost") == reads {
			t.Errorf("the code reads the result: %t; the log is:\n%s", reads, &logged)
		}
	}
}
