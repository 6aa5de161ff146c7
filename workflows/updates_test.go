package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// tally counts updates, answers each with the count, and continues as new after ten. Its handler
// calls wait first, if that is not nil.
func tally(wait func(workflows.Context) error) workflows.Defined {
	return workflows.Define("tally", 1, func(ctx workflows.Context, n int) (int, error) {
		begin := n
		workflows.HandleUpdate(ctx, "count", func(ctx workflows.Context, _ struct{}) (int, error) {
			if wait != nil {
				if err := wait(ctx); err != nil {
					return 0, err
				}
			}
			n++
			return n, nil
		}, nil)
		err := workflows.Await(ctx, func() bool { return n-begin >= 10 })
		if err == nil && wait != nil {
			err = workflows.DrainUpdates(ctx)
		}
		if err != nil {
			return 0, err
		}
		return 0, workflows.ContinueAsNew(n)
	})
}

// count sends the update of an id to the run "r", and returns the answer.
func (w *world) count(id string) int {
	ctx, cancel := context.WithTimeout(w.Context(), time.Hour)
	defer cancel()
	answer, err := w.UpdateRun(ctx, workflows.RunID{ID: "r"}, id, "count", nil)
	if err != nil {
		w.Errorf("update %s: %v", id, err)
	}
	n, _ := strconv.Atoi(string(answer))
	return n
}

// sendInOrder sends updates that are applied in their order, and returns a wait for the answers.
func (w *world) sendInOrder(n int, between func()) (answers func() []int) {
	got := make([]int, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { got[i] = w.count(fmt.Sprint("u", i)) })
		synctest.Wait()
		between()
	}
	return func() []int { wg.Wait(); return got }
}

func oneTo(n int) (list []int) {
	for i := range n {
		list = append(list, i+1)
	}
	return list
}

// The updates wait for a worker, so the code is called with all of them at once. Many signals make
// the end an advance of its own, behind those that carry the signals.
func TestUpdatesBehindAContinuationGoOnInTheirOrder(t *testing.T) {
	for _, signals := range []int{0, 1, 15} {
		t.Run(fmt.Sprint(signals, " signals between"), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.stop()
				w.start("tally", "r", 0)
				answers := w.sendInOrder(35, func() {
					for range signals {
						_ = w.Signal("r", "noise", nil)
					}
				})
				w.work()
				if got := answers(); !slices.Equal(got, oneTo(35)) {
					w.Errorf("answers %v", got)
				}
			}, tally(nil))
		})
	}
}

func TestALaterSignalOrTimerDoesNotOvertakeUpdates(t *testing.T) {
	cart := workflows.Define("cart", 1, func(ctx workflows.Context, _ int) (int, error) {
		items := 0
		workflows.HandleUpdate(ctx, "count", func(workflows.Context, struct{}) (int, error) {
			items++
			return items, nil
		}, nil)
		limited, cancel := workflows.WithTimeout(ctx, time.Minute)
		defer cancel()
		_, _ = workflows.Signals[any](ctx, "checkout").Receive(limited)
		return items, nil
	})
	for name, end := range map[string]func(*world){
		"signal": func(w *world) { w.succeeds(w.Signal("r", "checkout", nil)) },
		"timer":  func(*world) { time.Sleep(2 * time.Minute) },
		"signal before more inputs": func(w *world) {
			w.succeeds(w.Signal("r", "checkout", nil))
			go func() { _, _ = w.UpdateRun(w.Context(), workflows.RunID{ID: "r"}, "late", "count", nil) }()
			synctest.Wait()
			w.succeeds(w.Signal("r", "noise", nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.start("cart", "r", 0)
				synctest.Wait()
				w.stop()
				answers := w.sendInOrder(3, func() { w.succeeds(w.Signal("r", "noise", nil)) })
				end(w)
				w.work()
				if got, billed := answers(), completed[int](w, "r"); !slices.Equal(got, oneTo(3)) || billed != 3 {
					w.Errorf("the updates got %v, and the run has billed %d items", got, billed)
				}
			}, cart)
		})
	}
}

func TestEachUpdateCountsOnceAcrossRunsAndFaults(t *testing.T) {
	slow.Test(t)
	step := workflows.NewStep("work", func(context.Context, struct{}) (struct{}, error) {
		time.Sleep(time.Millisecond)
		return struct{}{}, nil
	})
	for name, wait := range map[string]func(workflows.Context) error{
		"at once": nil,
		"timer":   func(ctx workflows.Context) error { return workflows.Sleep(ctx, time.Second) },
		"step":    func(ctx workflows.Context) error { _, err := step.Do(ctx, struct{}{}); return err },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				advances := 0
				w.OnAdvance(func(*run.Advance) workflowstest.Fate {
					advances++
					return workflowstest.Fate{LoseAnswer: advances%5 == 0, LoseBefore: advances%17 == 0, LoseAfter: advances%23 == 0}
				})
				w.start("tally", "r", 0)
				got := make([]int, 200)
				var clients sync.WaitGroup
				for c := range 10 {
					clients.Go(func() {
						for i := c; i < len(got); i += 10 {
							if got[i] = w.count(fmt.Sprint("u", i)); i%47 == 0 {
								w.CutSessions()
							}
						}
					})
				}
				clients.Wait()
				for i, first := range got { // as a client does that has lost the answer
					if again := w.count(fmt.Sprint("u", i)); again != first {
						w.Fatalf("update %d is answered with %d, and then with %d", i, first, again)
					}
				}
				if slices.Sort(got); !slices.Equal(got, oneTo(len(got))) {
					w.Errorf("answers %v", got)
				}
			}, tally(wait))
		})
	}
}

func TestAnUpdateBehindTheDrainFailsIfNoRunFollows(t *testing.T) {
	flow := workflows.Define("last", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		workflows.HandleUpdate(ctx, "slow", func(ctx workflows.Context, n int) (int, error) {
			return n, workflows.Sleep(ctx, time.Hour)
		}, nil)
		if err := workflows.Sleep(ctx, time.Minute); err != nil {
			return 0, err
		}
		return 0, workflows.DrainUpdates(ctx)
	})
	inWorld(t, func(w *world) {
		w.start("last", "r", nil)
		var early sync.WaitGroup
		early.Go(func() {
			if got, err := w.Update(w.Context(), "r", "slow", 7); string(got) != "7" {
				t.Errorf("the early update: %s, %v", got, err)
			}
		})
		time.Sleep(2 * time.Minute)
		w.crash() // a replay must come to the drain too
		if _, err := w.Update(w.Context(), "r", "slow", 8); !errors.Is(err, &workflows.Error{Type: workflows.ErrorUnhandled}) {
			t.Errorf("the late update: %v", err)
		}
		early.Wait()
		completed[int](w, "r")
	}, flow)
}

func TestTheGuidesTillCountsEachSale(t *testing.T) {
	slow.Test(t)
	inWorld(t, func(w *world) {
		w.start("till", "r", 0)
		var sales sync.WaitGroup
		for range 520 {
			sales.Go(func() {
				if _, err := w.Update(w.Context(), "r", "sell", "tea"); err != nil {
					t.Error(err)
				}
			})
		}
		sales.Wait()
		if sum, err := w.Update(w.Context(), "r", "sell", "tea"); string(sum) != "521" {
			t.Errorf("sum %s, %v", sum, err)
		}
	}, Till)
}

func TestARunThatGoesOnAfterADrainTakesUpdatesAgain(t *testing.T) {
	save := workflows.NewStep("save", func(context.Context, int) (int, error) {
		time.Sleep(time.Minute)
		return 0, nil
	})
	add := workflows.NewUpdate[int, int]("add")
	flow := workflows.Define("sum", 1, func(ctx workflows.Context, total int) (int, error) {
		add.Handle(ctx, func(_ workflows.Context, n int) (int, error) {
			total += n
			return total, nil
		}, nil)
		if err := workflows.DrainUpdates(ctx); err != nil {
			return 0, err
		}
		_, _ = save.Do(ctx, total)
		saved := total
		return saved, workflows.Sleep(ctx, time.Hour)
	})
	inWorld(t, func(w *world) {
		w.start("sum", "r", 0)
		time.Sleep(time.Second)
		for _, want := range []int{1, 2} { // the first update comes during the step
			if got, err := add.Send(w.Context(), w.Cluster, "r", 1); got != want || err != nil {
				w.Errorf("got %d and %v, want %d", got, err, want)
			}
		}
		w.crash()
		if saved := completed[int](w, "r"); saved != 0 {
			w.Errorf("an update has changed the total to %d during the step", saved)
		}
	}, flow)
}
