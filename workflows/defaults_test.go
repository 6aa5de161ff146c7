package workflows_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// withBothDefaults runs a test with a worker that has no declaration, and with a worker that declares 0.7.
func withBothDefaults(t *testing.T, f func(w *world, declared bool), flows ...workflows.Defined) {
	for name, version := range map[string]string{"undeclared": "", "0.7": "0.7"} {
		t.Run(name, func(t *testing.T) {
			inThisWorld(t, &world{flows: flows, cfg: workflows.Config{Defaults: version}}, func(w *world) { f(w, version != "") })
		})
	}
}

func (w *world) flipDeclaration() { w.cfg.Defaults = map[string]string{"": "0.7"}[w.cfg.Defaults] }

// tellsDefaults is a chain of two runs. Each appends the defaults of two steps to the list.
var tellsDefaults = workflows.Define("tells", 1, func(ctx workflows.Context, seen []string) ([]string, error) {
	step := workflows.NewStep("tell", func(ctx context.Context, _ int) (string, error) {
		select {
		case <-time.After(time.Minute):
		case <-ctx.Done():
		}
		return defaults.Of(ctx).String(), ctx.Err()
	})
	for i := range 2 {
		version, err := step.Do(ctx, i)
		if err != nil {
			return nil, err
		}
		seen = append(seen, version)
	}
	if len(seen) == 2 {
		return nil, workflows.ContinueAsNew(seen)
	}
	return seen, nil
})

func TestARunKeepsItsDefaultsUntilItContinuesAsNew(t *testing.T) {
	for name, deploy := range map[string]func(w *world){
		"a crash before the first commit": (*world).crash,
		"a stop before the first commit":  func(w *world) { w.replaceCode(tellsDefaults) },
		"a deploy between the steps": func(w *world) {
			time.Sleep(90 * time.Second)
			w.replaceCode(tellsDefaults)
		},
		"a deploy and a reset": func(w *world) {
			time.Sleep(90 * time.Second)
			w.replaceCode(tellsDefaults)
			_, err := w.Reset("r", 1)
			w.succeeds(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBothDefaults(t, func(w *world, declared bool) {
				began := w.cfg.Defaults
				w.start("tells", "r", nil)
				synctest.Wait()
				w.flipDeclaration()
				deploy(w)
				got, want := completed[[]string](w, "r"), []string{began, began, w.cfg.Defaults, w.cfg.Defaults}
				if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
					w.Errorf("the steps had the defaults %q, want %q", got, want)
				}
				for _, e := range w.eventsOfRun("r")[1:] {
					if _, says := e.Extensions[replayrules.Attribute]; says == declared {
						w.Errorf("the second run's event %s has the attributes %v", e.Type, e.Extensions)
					}
				}
			}, tellsDefaults)
		})
	}
}

func TestADeclaredClientFollowsTheStepOfAnOlderRun(t *testing.T) {
	step := workflows.NewStep("ask", func(ctx context.Context, _ int) (defaults.Version, error) { return defaults.V07.In(ctx), nil })
	asks := workflows.Define("asks", 1, func(ctx workflows.Context, _ int) (defaults.Version, error) {
		if err := workflows.Sleep(ctx, time.Hour); err != nil {
			return 0, err
		}
		return step.Do(ctx, 0)
	})
	inThisWorld(t, &world{flows: []workflows.Defined{asks}}, func(w *world) {
		w.start("asks", "r", 0)
		time.Sleep(time.Minute)
		w.flipDeclaration()
		w.replaceCode(asks)
		if got := completed[defaults.Version](w, "r"); got != defaults.Undeclared {
			w.Errorf("the client follows %q", got)
		}
	})
}

func TestConflictUseJoinsAnotherWorkflowOnlyWithoutTheDeclaration(t *testing.T) {
	spawns := workflows.Define("spawns", 1, func(ctx workflows.Context, workflow string) (bool, error) {
		_, err := workflows.SpawnNamed(ctx, workflow, nil, workflows.StartOptions{ID: "order-7", Conflict: workflows.ConflictUse})
		return err != nil, nil
	})
	withBothDefaults(t, func(w *world, declared bool) {
		w.start("tells", "order-7", nil)
		w.start("spawns", "same", "tells")
		w.start("spawns", "other", "spawns")
		if same, other := completed[bool](w, "same"), completed[bool](w, "other"); same || other != declared {
			w.Errorf("the same workflow is refused: %v, and another: %v", same, other)
		}
	}, spawns, tellsDefaults)
}

func TestADeclaredWorkerAppliesItsQueueLimitsWhenItStarts(t *testing.T) {
	withBothDefaults(t, func(w *world, declared bool) {
		name := fmt.Sprint("declared-", declared)
		expect := func(when string, want int) {
			if q, err := w.Queue(w.Context(), name, ""); err != nil || q.Limits.AtOnce != want {
				w.Errorf("%s: got the limit %d, %v; want %d", when, q.Limits.AtOnce, err, want)
			}
		}
		other := workflows.NewQueue(name, workflows.Limits{AtOnce: 4})
		w.succeeds(w.DeclareQueue(w.Context(), other))
		workflows.NewQueue(name, workflows.Limits{AtOnce: 1})
		workflows.NewQueue(name, workflows.Limits{})
		w.replaceCode(tellsDefaults)
		expect("after a start", map[bool]int{false: 4, true: 1}[declared])

		w.succeeds(w.DeclareQueue(w.Context(), other))
		w.LoseWorkers()
		w.start("tells", "r", nil)
		completed[[]string](w, "r")
		expect("after a reconnect", 4)
	}, tellsDefaults)
}

func TestAWorkerSharesTheDeclarationOfItsCluster(t *testing.T) {
	declared := workflowstest.Config{Defaults: "0.7"}
	if got, err := workflowstest.ExecuteWith(t, declared, tellsDefaults, nil); err != nil || got[0] != "0.7" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := workflows.NewRunner(workflows.Config{Defaults: "0.70"}, tellsDefaults); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("an unknown version: got %v", err)
	}
	runner, _ := workflows.NewRunner(workflows.Config{Defaults: "0.6"}, tellsDefaults)
	if err := runner.Run(t.Context(), declared.NewCluster()); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("two versions: got %v", err)
	}
}
