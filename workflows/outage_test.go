package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// A diary is a run that follows its script, and notes each time that its code saw.
type diary struct {
	mu       sync.Mutex
	saw      map[int][]time.Time // by place in the script
	sent     int                 // signals that were acknowledged
	problems []string
}

// look notes a time that the code saw. It is the cluster's, or that of the same place before.
func (d *diary) look(place int, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	known := now.Equal(time.Now())
	for _, before := range d.saw[place] {
		known = known || now.Equal(before)
	}
	if !known {
		d.problems = append(d.problems, fmt.Sprintf("at %d the code saw %v at %v, and before %v", place, now, time.Now(), d.saw[place]))
	}
	d.saw[place] = append(d.saw[place], now)
}

func (d *diary) send(w *world) error {
	err := w.Signal("r", "n", 1)
	if err == nil {
		d.mu.Lock()
		d.sent++
		d.mu.Unlock()
	}
	return err
}

const (
	doDrain = "drain"
	doStep  = "step"
	doSleep = "sleep"
	doWait  = "wait"
	doUntil = "until"
)

// flow is the run's code: its result is how many signals it has received.
func (d *diary) flow(w func() *world) workflows.Defined {
	tell := workflows.NewStep("tell", func(context.Context, struct{}) (int, error) {
		return 0, d.send(w())
	}, workflows.StepOptions{ScheduleToClose: time.Hour})
	return workflows.Define("diary", 1, func(ctx workflows.Context, script []string) (int, error) {
		got := 0
		signals := workflows.Signals[int](ctx, "n")
		drain := func() {
			for ok := true; ok; {
				if _, ok, _ = signals.TryReceive(ctx); ok {
					got++
				}
			}
		}
		for i, do := range script {
			before := workflows.Now(ctx)
			d.look(i, before)
			switch do {
			case doDrain:
				drain()
			case doStep: // it is asked for now, so it has its hour
				known := got + signals.Len()
				_, err := tell.Do(ctx, struct{}{})
				if e, ok := errors.AsType[*workflows.Error](err); ok && e.Type == workflows.ErrorTimeout && workflows.Now(ctx).Sub(before) > time.Hour {
					continue // an outage began after the code asked for the step, and outlasted the hour
				}
				if err != nil {
					return got, err
				}
				if now := got + signals.Len(); now <= known {
					return got, fmt.Errorf("at %d the signal of the step is missing: %d after %d", i, now, known)
				}
			case doSleep:
				if err := workflows.Sleep(ctx, time.Hour); err != nil {
					return got, err
				}
			case doWait:
				if _, ok, err := signals.ReceiveFor(ctx, 2*time.Hour); err != nil {
					return got, err
				} else if ok {
					got++
				}
			case doUntil:
				scope, cancel := workflows.WithDeadline(ctx, before.Add(time.Hour))
				if _, err := signals.Receive(scope); err == nil {
					got++
				}
				cancel()
			}
			if after := workflows.Now(ctx); after.Before(before) {
				return got, fmt.Errorf("at %d time went from %v to %v", i, before, after)
			}
		}
		drain()
		return got, nil
	}, workflows.Options{RetentionAge: 1000 * 24 * time.Hour})
}

// Signals come at any moment, also while nobody works, and workers are away for any time.
func TestOutagesLoseNeitherSignalsNorTime(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		script := rapid.SliceOfN(rapid.SampledFrom([]string{doDrain, doStep, doSleep, doWait, doUntil}), 1, 8).Draw(rt, "script")
		fates := rapid.SliceOfN(rapid.IntRange(-fates, fates-1), 0, 8).Draw(rt, "fates")
		loud := rapid.SliceOfN(rapid.Bool(), 0, 20).Draw(rt, "signals at advances")
		pauses := []time.Duration{0, time.Millisecond, time.Second, time.Minute, 90 * time.Minute}
		away := append([]time.Duration{40 * 24 * time.Hour}, pauses...)
		type act struct {
			After, Away time.Duration
			Signals     int
		}
		acts := rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) act {
			return act{rapid.SampledFrom(pauses).Draw(rt, "after"), rapid.SampledFrom(away).Draw(rt, "away"), rapid.IntRange(0, 3).Draw(rt, "signals")}
		}), 0, 8).Draw(rt, "acts")
		synctest.Test(t, func(t *testing.T) {
			d := &diary{saw: map[int][]time.Time{}}
			w := &world{T: t, Cluster: workflowstest.NewCluster()}
			w.flows = []workflows.Defined{d.flow(func() *world { return w })}
			crashed := make(chan int, 100)
			var sending sync.WaitGroup
			defer sending.Wait()
			fate := fateOf(&fates, crashed)
			w.OnAdvance(func(a *run.Advance) workflowstest.Fate {
				if len(loud) > 0 && loud[0] {
					sending.Go(func() { _ = d.send(w) }) // while the worker hears of the commit
				}
				loud = loud[min(1, len(loud)):]
				return fate(a)
			})
			w.work()
			w.start("diary", "r", script)
			send := func(n int) {
				for range n {
					_ = d.send(w) // or the run has ended
				}
			}
			for _, a := range acts {
				time.Sleep(a.After)
				for len(crashed) > 0 {
					<-crashed
					w.stop()
					w.work()
				}
				send(a.Signals)
				if a.Away > 0 {
					w.stop()
					time.Sleep(a.Away)
					send(a.Signals)
					w.work()
				}
			}
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				w.wait("r")
			}()
			for waiting := true; waiting; {
				select {
				case <-ended:
					waiting = false
				case <-crashed:
					w.stop()
					w.work()
				}
			}
			r := w.wait("r")
			w.stop()
			sending.Wait()
			if r.Status != workflows.Completed || string(r.Result) != fmt.Sprint(d.sent) {
				d.problems = append(d.problems, fmt.Sprintf("%s with %s signals of %d: %v", r.Status, r.Result, d.sent, r.Err))
			}
			if err := workflows.Check(w.flows[0], w.Recorded(r.Number)); err != nil {
				d.problems = append(d.problems, err.Error())
			}
			if len(d.problems) > 0 {
				rt.Fatalf("%s\n%s", strings.Join(d.problems, "\n"), strings.Join(w.kinds("r"), " "))
			}
		})
	})
}

// A step has its whole time from when the code asks for it, however long nobody worked before.
func TestStepsHaveTheirTimeAfterAWait(t *testing.T) {
	step := workflows.NewStep("soon", func(ctx context.Context, _ int) (int, error) {
		time.Sleep(time.Minute)
		return workflows.Attempt(ctx), nil
	}, workflows.StepOptions{ScheduleToClose: time.Hour})
	flow := workflows.Define("late", 1, func(ctx workflows.Context, wait bool) (int, error) {
		if wait {
			if _, err := workflows.Signals[int](ctx, "go").Receive(ctx); err != nil {
				return 0, err
			}
		}
		return step.Do(ctx, 1)
	})
	for name, play := range map[string]func(w *world){
		"a delay": func(w *world) {
			if _, err := w.Start(workflows.Start{ID: "r", Type: "late", Input: []byte("false"), Delay: 5 * time.Hour}); err != nil {
				w.Fatal(err)
			}
		},
		"nobody at the start": func(w *world) {
			w.stop()
			w.start("late", "r", false)
			time.Sleep(5 * time.Hour)
			w.work()
		},
		"a signal while nobody works": func(w *world) {
			w.start("late", "r", true)
			w.stop()
			_ = w.Signal("r", "go", 1)
			time.Sleep(5 * time.Hour)
			w.work()
		},
		"a reset": func(w *world) {
			w.start("late", "r", false)
			time.Sleep(5 * time.Hour)
			if _, err := w.Reset("r", 1); err != nil {
				w.Fatal(err)
			}
		},
		"a reset while nobody works": func(w *world) {
			w.start("late", "r", false)
			time.Sleep(time.Hour)
			w.stop()
			if _, err := w.Reset("r", 1); err != nil {
				w.Fatal(err)
			}
			time.Sleep(5 * time.Hour)
			w.work()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				play(w)
				if got := completed[int](w, "r"); got != 1 {
					t.Errorf("it took %d attempts", got)
				}
			}, flow)
		})
	}
}

// Code that panicked is called again with the same inputs, those that came since, and the time of
// now.
func TestMendedCodeIsCalledAnew(t *testing.T) {
	broken := true
	soon := workflows.NewStep("soon", add(1), workflows.StepOptions{ScheduleToClose: time.Hour})
	flow := workflows.Define("mended", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		words := workflows.Signals[int](ctx, "word")
		if _, err := words.Receive(ctx); err != nil {
			return 0, err
		}
		if broken {
			panic("oh no")
		}
		_, err := soon.Do(ctx, 1)
		return words.Len(), err
	})
	inWorld(t, func(w *world) {
		w.start("mended", "r", nil)
		_ = w.Signal("r", "word", 1)
		w.blockedBy("r")
		_ = w.Signal("r", "word", 2)
		time.Sleep(5 * time.Hour)
		broken = false
		_ = w.Retry("r")
		if got := completed[int](w, "r"); got != 1 {
			t.Errorf("%d signals are left, want 1", got)
		}
		if got := strings.Join(w.kinds("r"), " "); got != "started signal.received code.called paused resumed signal.received retry.requested code.called step.completed completed unhandled" {
			t.Errorf("history %s", got)
		}
	}, flow)
}
