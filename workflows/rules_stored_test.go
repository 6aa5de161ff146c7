package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// withOldAndNewRuns runs a test with runs that have rules 5, and with new runs.
func withOldAndNewRuns(t *testing.T, f func(w *world, isNew bool), flows ...workflows.Defined) {
	for name, rules := range map[string]uint32{"rules 5": replayrules.HashedIDs, "new": 0} {
		t.Run(name, func(t *testing.T) {
			inThisWorld(t, &world{flows: flows, rules: rules}, func(w *world) { f(w, rules == 0) })
		})
	}
}

// rulesOf returns the replay rules of the latest run with an id.
func (w *world) rulesOf(id string) uint32 {
	w.Helper()
	h := hooks.Of(w.Cluster)
	v := h.Node.View()
	defer v.Close()
	run, err := engine.RunOf(v, id, 0)
	w.succeeds(err)
	return run.Rules
}

func TestAnOlderRunKeepsItsRulesAndItsSuccessorsGetTheNewest(t *testing.T) {
	for name, deploy := range map[string]func(w *world){
		"a crash before the first commit": (*world).crash,
		"a stop before the first commit":  func(w *world) { w.replaceCode(w.flows...) },
		"a deploy after the first step": func(w *world) {
			time.Sleep(90 * time.Second)
			w.replaceCode(w.flows...)
		},
		"a reset": func(w *world) {
			time.Sleep(90 * time.Second)
			_, err := w.Reset("r", 1)
			w.succeeds(err)
		},
		"a retry": func(w *world) {
			w.wait("r")
			w.succeeds(w.Retry("r"))
		},
	} {
		for _, rules := range []uint32{replayrules.EachInput, replayrules.AllInputs, replayrules.HashedIDs} {
			t.Run(fmt.Sprint(name, ", rules ", rules), func(t *testing.T) {
				var made calls
				step := workflows.NewStep("work", func(ctx context.Context, _ int) (int, error) {
					if err := timing.Sleep(ctx, time.Minute); err != nil || name != "a retry" || made.add("work") > 1 {
						return 0, err
					}
					return 0, workflows.Final(errors.New("broken"))
				})
				child := workflows.Define("child", 1, step.Do)
				parent := workflows.Define("parent", 1, func(ctx workflows.Context, round int) (int, error) {
					if _, err := step.Do(ctx, round); err != nil || round > 0 {
						return 0, err
					}
					_ = workflows.Sleep(ctx, time.Hour)
					if _, err := child.StartChild(ctx, 0, workflows.ChildOptions{ID: "c"}).Get(ctx); err != nil {
						return 0, err
					}
					_, _ = workflows.Signals[any](ctx, "go").Receive(ctx)
					return 0, workflows.ContinueAsNew(1)
				})
				inThisWorld(t, &world{flows: []workflows.Defined{parent, child}, rules: rules}, func(w *world) {
					w.start("parent", "r", 0)
					synctest.Wait()
					w.beginRunsWith(0)
					deploy(w)
					time.Sleep(2 * time.Hour)
					got := []uint32{w.rulesOf("r"), w.rulesOf("c")}
					w.succeeds(w.Signal("r", "go", nil))
					completed[int](w, "r")
					got = append(got, w.rulesOf("r"))
					if want := []uint32{rules, replayrules.Newest, replayrules.Newest}; !slices.Equal(got, want) {
						w.Errorf("the run, its child and its continuation have the rules %v, want %v", got, want)
					}
				})
			})
		}
	}
}

func TestConflictUseJoinsAnotherWorkflowOnlyWithOlderRules(t *testing.T) {
	spawns := workflows.Define("spawns", 1, func(ctx workflows.Context, workflow string) (bool, error) {
		_, err := workflows.SpawnNamed(ctx, workflow, nil, workflows.StartOptions{ID: "order-7", Conflict: workflows.ConflictUse})
		return err != nil, nil
	})
	sleeps := workflows.Define("sleeps", 1, func(ctx workflows.Context, _ any) (any, error) { return nil, workflows.Sleep(ctx, time.Hour) })
	withOldAndNewRuns(t, func(w *world, isNew bool) {
		w.start("sleeps", "order-7", nil)
		w.start("spawns", "same", "sleeps")
		w.start("spawns", "other", "spawns")
		if same, other := completed[bool](w, "same"), completed[bool](w, "other"); same || other != isNew {
			w.Errorf("the same workflow is refused: %v, and another: %v", same, other)
		}
	}, spawns, sleeps)
}
