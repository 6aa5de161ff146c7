package server

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows"
)

var allOutput = client.Query{StreamPrefix: runoutput.StreamPrefix}

// holdLateOutput leaves late output of the deleted run other, which the subscription slow has not received.
func (g *gate) holdLateOutput() {
	g.Helper()
	late := g.terminatedRun("convert", "other")
	g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: "other"}))
	g.awaitCount(0, client.Query{Stream: "run/other"})
	g.subscribe(access.Admin, event.Subscription{Name: "slow"})
	must[client.Appended](g.T)(g.admin.Append(g.ctx, "output/other", event.ExpectAny, late.Part()))
}

func TestAnErasureLeavesTheLateOutputOfOtherRunsToTheirSubscribers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.holdLateOutput()
	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	if left := g.read(access.Admin, allOutput); len(left) != 1 {
		t.Errorf("got %d output events, want the one that the subscription needs", len(left))
	}
}

func TestAnErasureWaitsForTheSubscribersOfLateOutputAfterAChangeOfLeader(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	g := newGateOf(t, cfg)
	g.holdLateOutput()
	// Without a worker, the canceled run keeps the erasure open.
	_, _, err := g.admin.StartRun(g.ctx, workflows.Start{ID: "customer/a", Type: "convert"})
	g.fine(err)
	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").StartErasure(g.ctx, client.CancelOpenRuns))
	g.restartWith(cfg, Options{})
	owner := g.admin.Owner("customer/a")
	if _, err := owner.Erase(g.ctx, client.TerminateOpenRuns); err == nil || !strings.Contains(err.Error(), "late output") {
		t.Fatalf("got %v, want that the erasure is blocked", err)
	}
	g.must(access.Admin, "Subscriptions/Delete", `{"name":"slow"}`)
	must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.RefuseOpenRuns))
	if left := g.read(access.Admin, allOutput); len(left) != 0 {
		t.Errorf("%d output events are left", len(left))
	}
}

func TestAnErasureTakesOutputThatARunHasWrittenAfterItsIDWasReused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	// With this purge, the engine cannot tell who has deleted a history of the id.
	g.terminatedRun("first", "shared")
	g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: "shared"}))
	g.fine(g.admin.PurgeStream(g.ctx, "run/shared", 3))
	erased, kept := g.terminatedRun("erased", "shared"), g.terminatedRun("kept", "shared")
	for _, output := range []runoutput.Data{erased, kept} {
		must[client.Appended](t)(g.admin.Append(g.ctx, "output/shared", event.ExpectAny, output.Part()))
	}
	owner := g.admin.Owner("customer/a")
	owner.Runs = "type = 'erased'"
	must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.RefuseOpenRuns))
	if left := g.read(access.Admin, allOutput); len(left) != 1 || left[0].ID != kept.Part().ID {
		t.Errorf("got %d output events, want only that of the other run", len(left))
	}
}
