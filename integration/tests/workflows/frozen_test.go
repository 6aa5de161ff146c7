package workflows_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// frozenFlows has a workflow whose code creates a file, and then stops its own process.
func frozenFlows(*client.Client) []workflows.Defined {
	return []workflows.Defined{workflows.Define("frozen", 1, func(_ workflows.Context, file string) (bool, error) {
		if _, err := os.Stat(file); err == nil {
			return true, nil // a replay
		}
		err := errors.Join(os.WriteFile(file, nil, 0o600), syscall.Kill(os.Getpid(), syscall.SIGSTOP))
		<-time.After(100 * time.Millisecond) // the worker's expired timer fires first
		return true, err
	})}
}

// A machine that is suspended, or a container without processor time, freezes a worker in the same way.
func TestAFrozenWorkerDoesNotTakeItsCodeForStuck(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 1)
	ctx := harness.Within(t, time.Minute)
	api := harness.Connect(t, c.URLs()...)
	worker := flowWorker(t, c, "w", "frozen")
	harness.AwaitDefined(t, ctx, api, "frozen", 1)
	file := filepath.Join(t.TempDir(), "stopped")
	input, err := json.Marshal(file)
	harness.Must(t, err)
	_, _, err = api.StartRun(ctx, workflows.Start{ID: "r", Type: "frozen", Input: input})
	harness.Must(t, err)
	harness.WaitUntil(t, ctx, func() bool {
		_, err := os.Stat(file)
		return err == nil
	})
	<-time.After(3 * time.Second) // longer than the worker's StuckAfter
	var r client.Run
	harness.WaitUntil(t, ctx, func() bool {
		harness.Must(t, syscall.Kill(worker.Pid(), syscall.SIGCONT))
		r, err = api.Run(ctx, client.RunID{ID: "r"}, client.Linearizable)
		harness.Must(t, err)
		return r.Paused || r.Status != workflows.Running
	})
	if r.Status != workflows.Completed {
		t.Errorf("the run is %s: %s", r.Status, r.Fault)
	}
}
