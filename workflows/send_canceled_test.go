package workflows_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestASpawnUsesARunThatIsBeingCanceledOnlyWithOlderRules(t *testing.T) {
	slow := workflows.Define("slow", 1, func(ctx workflows.Context, _ any) (any, error) {
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return workflows.Sleep(ctx, time.Hour) })
		return nil, workflows.Sleep(ctx, time.Hour)
	})
	spawner := workflows.Define("spawner", 1, func(ctx workflows.Context, passes bool) (any, error) {
		options := workflows.StartOptions{ID: "s", Conflict: workflows.ConflictUse, PassSignal: passes}
		if passes {
			options.Signal = &workflows.Signal{Name: "go"}
		}
		_, err := slow.Spawn(ctx, nil, options)
		return nil, err
	})
	withOldAndNewRuns(t, func(w *world, isNew bool) {
		w.start("slow", "s", nil)
		w.start("spawner", "before", false)
		completed[any](w, "before")
		time.Sleep(time.Minute)
		w.succeeds(w.Cancel("s", ""))
		w.start("spawner", "passes", true)
		completed[any](w, "passes")
		spawnAfter := func(cause string) {
			w.start("spawner", cause, false)
			if err := w.wait(cause).Err; (err != nil) != isNew || isNew && err.Type != "edri.exists" {
				w.Errorf("after a %s, the spawn's error is %v", cause, err)
			}
		}
		spawnAfter("cancel")

		_, err := w.Start(workflows.Start{ID: "s", Type: "slow", Conflict: workflows.ConflictTerminate, Timeout: time.Second})
		w.succeeds(err)
		time.Sleep(2 * time.Second)
		spawnAfter("timeout")
	}, slow, spawner)
}
