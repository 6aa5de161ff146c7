package workflows_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestACancelReportsTheCallsThatMayHaveTakenEffect(t *testing.T) {
	t.Parallel()
	type flow = workflows.Context
	const reported = "call_interrupted:pay:1"
	hourly := workflows.Retry{Initial: time.Hour, Max: time.Hour}
	hangs := func(ctx context.Context, _ int) (int, error) { <-ctx.Done(); return 0, ctx.Err() }
	finishes := func(ctx context.Context, _ int) (int, error) { <-ctx.Done(); return 0, nil }
	fails := func(context.Context, int) (int, error) { return 0, workflows.NewError("down", "no answer", nil) }
	pay := workflows.NewStep("pay", hangs)
	sleep := func(ctx flow, _ int) (int, error) { return 0, workflows.Sleep(ctx, time.Hour) }
	deploy := func(w *world) { w.stop() }
	crash := func(w *world) { w.LoseWorkers(); w.stop() }
	for name, test := range map[string]struct {
		want     string
		code     func(flow, int) (int, error)
		outage   func(*world)
		expected []string
	}{
		"running step":        {want: reported, code: pay.Do},
		"deploy":              {want: reported, code: pay.Do, outage: deploy},
		"crash":               {want: reported, code: pay.Do, outage: crash},
		"at most once":        {want: reported, code: workflows.NewStep("pay", hangs, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}}).Do},
		"after a timeout":     {want: reported, code: workflows.NewStep("pay", hangs, workflows.StepOptions{StartToClose: time.Second, Retry: hourly}).Do},
		"request":             {want: reported, code: workflows.NewRequest[int, int]("pay", workflows.RequestOptions{Timeout: time.Hour}).Do},
		"expired request":     {want: reported, code: workflows.NewRequest[int, int]("pay", workflows.RequestOptions{Retry: hourly}).Do},
		"step in background":  {want: reported, code: func(ctx flow, _ int) (int, error) { pay.Start(ctx, 0); return sleep(ctx, 0) }},
		"sleep":               {code: sleep, outage: crash},
		"step that finishes":  {code: workflows.NewStep("pay", finishes).Do},
		"after its own error": {want: reported, code: workflows.NewStep("pay", fails, workflows.StepOptions{Retry: hourly}).Do},
		"expected cancel":     {code: pay.Do, expected: []string{workflows.ErrorCanceled}},
		"step without a slot": {want: reported, code: func(ctx flow, _ int) (int, error) {
			first := workflows.NewStep("pay", func(ctx context.Context, _ int) (int, error) {
				<-ctx.Done()
				<-time.After(time.Second)
				return 0, ctx.Err()
			}).Start(ctx, 0)
			_ = workflows.Sleep(ctx, time.Second)
			_, _ = pay.Do(ctx, 1)
			return first.Get(ctx)
		}},
		"canceled by the code": {want: reported, code: func(ctx flow, _ int) (int, error) {
			limited, cancel := workflows.WithTimeout(ctx, time.Second)
			defer cancel()
			_, _ = pay.Do(limited, 0)
			return sleep(ctx, 0)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			code := func(ctx flow, _ int) (int, error) {
				if name != "step in background" { // that run must end while its step is open
					workflows.Compensate(ctx, func(ctx flow) error { return workflows.Sleep(ctx, 10*time.Minute) })
				}
				return test.code(ctx, 0)
			}
			inWorld(t, func(w *world) {
				w.stop()
				w.cfg.Steps = 1
				w.work()
				report := w.watchReports()
				w.start("main", "m", 0)
				<-time.After(time.Minute)
				if test.outage != nil {
					test.outage(w)
				}
				w.succeeds(w.Cancel("m", "enough"))
				if test.outage != nil {
					w.work()
				}
				<-time.After(time.Minute)
				w.crash() // the next worker must make the same report from the history
				if got := report(); got != test.want {
					w.Errorf("the report is %q, want %q", got, test.want)
				}
			}, workflows.Define("main", 1, code, workflows.Options{ExpectedErrors: test.expected}))
		})
	}
}

func TestAFailureReportsTheParallelCallsThatItInterrupts(t *testing.T) {
	t.Parallel()
	type flow = workflows.Context
	pay := workflows.NewStep("pay", func(ctx context.Context, _ int) (int, error) { <-ctx.Done(); return 0, ctx.Err() })
	for name, begin := range map[string]func(flow){
		"in a branch":       func(ctx flow) { workflows.Go(ctx, func(ctx flow) (int, error) { return pay.Do(ctx, 0) }) },
		"in the background": func(ctx flow) { pay.Start(ctx, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			code := func(ctx flow, _ int) (int, error) {
				begin(ctx)
				_ = workflows.Sleep(ctx, time.Second)
				return 0, workflows.NewError("sold_out", "no seat is left", nil)
			}
			inWorld(t, func(w *world) {
				report := w.watchReports()
				w.start("main", "m", 0)
				if got, want := report(), "call_interrupted:pay:1 expected"; got != want {
					w.Errorf("the report is %q, want %q", got, want)
				}
			}, workflows.Define("main", 1, code, workflows.Options{ExpectedErrors: []string{"sold_out"}}))
		})
	}
}

func TestAFailuresInterruptedCallsStayListedIfTheRunIsStoppedInItsCleanup(t *testing.T) {
	t.Parallel()
	type flow = workflows.Context
	pay := workflows.NewStep("pay", func(ctx context.Context, _ int) (int, error) { <-ctx.Done(); return 0, ctx.Err() })
	sleep := func(ctx flow) error { return workflows.Sleep(ctx, 10*time.Minute) }
	fail := func(ctx flow) (int, error) { // The error is edri.canceled, so a later cancel decides the run's status.
		limited, cancel := workflows.WithTimeout(ctx, time.Second)
		defer cancel()
		return pay.Do(limited, 0)
	}
	cleanups := map[string]func(flow){
		"compensation": func(ctx flow) { workflows.Compensate(ctx, sleep) },
		"branch": func(ctx flow) {
			workflows.Go(ctx, func(ctx flow) (int, error) {
				_ = sleep(ctx)
				return 0, sleep(workflows.WithoutCancel(ctx))
			})
		},
	}
	stops := map[string]func(*world){
		"cancel":    func(w *world) { w.succeeds(w.Cancel("m", "enough")) },
		"terminate": func(w *world) { w.succeeds(w.Terminate("m", "enough")) },
	}
	for cleanup, prepare := range cleanups {
		for name, stop := range stops {
			t.Run(name+" in a "+cleanup, func(t *testing.T) {
				code := func(ctx flow, _ int) (int, error) { prepare(ctx); return fail(ctx) }
				inWorld(t, func(w *world) {
					report := w.watchReports()
					w.start("main", "m", 0)
					<-time.After(10 * time.Second)
					stop(w)
					<-time.After(10 * time.Second)
					w.crash() // the next worker must make the same report from the history
					if got, want := strings.Fields(report()), "call_interrupted:pay:1"; !slices.Contains(got, want) {
						w.Errorf("the report is %q, want %q in it", got, want)
					}
				}, workflows.Define("main", 1, code))
			})
		}
	}
}
