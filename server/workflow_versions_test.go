package server

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// A version is deployed beside the one before, and withdrawn while a run waits for it.
func TestADeployIsWithdrawn(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clientOf(t, start(t, single(t)))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	work := func(version uint32) (stop func()) {
		flow := workflows.Define("price", version, func(ctx workflows.Context, _ struct{}) (uint32, error) {
			if info := workflows.Info(ctx); info.ID != "hangs" || version == 1 {
				return info.Version, nil
			}
			return 0, workflows.Sleep(ctx, time.Hour)
		})
		r, err := workflows.NewRunner(workflows.Config{Name: "w"}, flow)
		if err != nil {
			t.Fatal(err)
		}
		working, cancel := context.WithCancel(ctx)
		ended := make(chan error, 1)
		go func() { ended <- r.Run(working, c) }()
		return func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	}
	until := func(what string, holds func(client.WorkflowVersions) bool) {
		t.Helper()
		again := time.NewTicker(10 * time.Millisecond)
		defer again.Stop()
		for {
			list, err := c.WorkflowVersions(ctx, "")
			if err == nil && len(list) == 1 && holds(list[0]) {
				return
			}
			select {
			case <-again.C:
			case <-ctx.Done():
				t.Fatalf("%s: versions are %+v, %v", what, list, err)
			}
		}
	}
	begin := func(id string) client.RunID {
		t.Helper()
		run, _, err := c.StartRun(ctx, workflows.Start{ID: id, Type: "price"})
		if err != nil {
			t.Fatal(err)
		}
		return run
	}
	resultIs := func(run client.RunID, want string) {
		t.Helper()
		if o, err := c.WaitRun(ctx, run); err != nil || string(o.Result) != want {
			t.Errorf("run %s is %s with %s, want %s: %v", run.ID, o.Status, o.Result, want, err)
		}
	}

	defer work(1)()
	until("version 1 is served", func(w client.WorkflowVersions) bool { return w.Versions[0].Workers == 1 })
	resultIs(begin("before"), "1")
	stop := work(2)
	until("version 2 is served", func(w client.WorkflowVersions) bool { return w.NewRuns == 2 })
	resultIs(begin("deployed"), "2")
	hangs := begin("hangs")
	until("a run is at rest", func(client.WorkflowVersions) bool {
		r, err := c.Run(ctx, hangs, client.Linearizable)
		return err == nil && len(r.Open) == 1
	})
	stop()
	run := begin("withdrawn")
	until("it waits", func(w client.WorkflowVersions) bool { return w.Versions[0].Waiting == 1 })
	if version, err := c.SetWorkflowVersion(ctx, "price", 1); version != 1 || err != nil {
		t.Fatalf("version %d is set: %v", version, err)
	}
	resultIs(run, "1")

	// A run that had begun stays, and may begin anew.
	if moved, err := c.MoveRuns(ctx, "price", 2, 0); moved != 0 || err != nil {
		t.Errorf("%d runs are moved: %v", moved, err)
	}
	anew, err := c.ResetRun(ctx, hangs, client.Reset{Revision: 1})
	if err != nil {
		t.Fatal(err)
	}
	until("it waits too", func(w client.WorkflowVersions) bool { return w.Versions[0].Unbegun == 1 })
	if moved, err := c.MoveRuns(ctx, "price", 2, 0); moved != 1 || err != nil {
		t.Errorf("%d runs are moved: %v", moved, err)
	}
	resultIs(anew, "1")
}
