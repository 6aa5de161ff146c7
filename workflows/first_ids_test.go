package workflows_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// storedIDs counts the ids of calls in a run's history.
func (w *world) storedIDs(id string) (n int) {
	for _, e := range w.Stream(workflows.HistoryStream(id)) {
		for range ids.CallsOf(&e.Event) {
			n++
		}
	}
	return n
}

// refuseAdvances makes the cluster unavailable to workers until the returned function is called.
func (w *world) refuseAdvances(from uint64) (allow func()) {
	var allowed atomic.Bool
	w.OnAdvance(func(a *run.Advance) (fate workflowstest.Fate) {
		if a.Advance >= from && !allowed.Load() {
			fate.Refuse = event.Errorf(event.CodeUnavailable, "try again")
		}
		return fate
	})
	return func() { allowed.Store(true) }
}

func TestNoStepStartsBeforeItsIDIsStored(t *testing.T) {
	for name, c := range map[string]struct {
		timers  int
		refused uint64 // the first advance that is refused
	}{"alone": {0, 1}, "in a commit that is split": {600, 2}} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorld(t, func(w *world) {
				allow := w.refuseAdvances(c.refused)
				w.start("shop", "r", nil)
				time.Sleep(time.Hour)
				bank.has(t, "")
				allow()
				completed[int](w, "r")
				bank.has(t, "a")
			}, shop(func(ctx workflows.Context) error {
				charge := bank.step("charge").Start(ctx, "a")
				for range c.timers {
					workflows.After(ctx, 24*time.Hour)
				}
				_, err := charge.Get(ctx)
				return err
			}))
		})
	}
}

func TestNoStepStartsAfterAResetBeforeItsIDIsStored(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		w.wait("r")
		allow := w.refuseAdvances(1)
		_, err := w.Reset("r", 1)
		w.succeeds(err)
		time.Sleep(time.Hour)
		bank.has(t, "a")
		allow()
		w.wait("r")
		bank.has(t, "a a")
	}, bank.shop("a"))
}

func TestATerminationListsAFirstStepAtOnce(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		report := w.watchReports()
		w.start("shop", "m", nil)
		synctest.Wait()
		w.succeeds(w.Terminate("m", "enough"))
		bank.has(t, "a")
		if got, want := report(), "call_open:charge:1"; got != want {
			t.Errorf("the report is %q, want %q", got, want)
		}
	}, bank.shop("a"))
}

func TestParallelFirstStepsShareOneCommit(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		synctest.Wait()
		bank.has(t, "a b c")
		if commits, stored := w.Advances(), w.storedIDs("r"); commits != 1 || stored != 3 {
			t.Errorf("%d commits have stored %d ids, want 1 and 3", commits, stored)
		}
	}, shop(func(ctx workflows.Context) error {
		charge := bank.step("charge")
		return workflows.All(ctx, charge.Start(ctx, "a"), charge.Start(ctx, "b"), charge.Start(ctx, "c"))
	}))
}

func TestADeployMayChangeTheFirstStepsOfABacklog(t *testing.T) {
	var bank keyedBank
	w := &world{flows: []workflows.Defined{bank.shop("old")}, cfg: workflows.Config{Steps: 1}}
	inThisWorld(t, w, func(w *world) {
		for i := range 4 {
			w.start("shop", fmt.Sprint("r", i), nil)
			synctest.Wait()
		}
		time.Sleep(30 * time.Second)
		w.deploy(bank.shop("new"))
		for i := range 3 {
			completed[int](w, fmt.Sprint("r", i+1))
		}
		bank.has(t, "new new new old")
		if got := w.pauseReason("r0"); got != "divergence" {
			t.Errorf("the run whose step has begun is paused by %q", got)
		}
	})
}

func TestACancelStopsAFirstStepThatWaitsForItsCommit(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		allow := w.refuseAdvances(1)
		w.start("shop", "r", nil)
		synctest.Wait()
		w.succeeds(w.Cancel("r", "enough"))
		allow()
		if got := w.wait("r").Status; got != workflows.Canceled {
			t.Errorf("the run is %s", got)
		}
		bank.has(t, "")
	}, bank.shop("a"))
}
