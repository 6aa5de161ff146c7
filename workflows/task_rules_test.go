package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAStepFollowsRejectAndRetryAfter(t *testing.T) {
	step := workflows.NewStep("debit", func(ctx context.Context, _ any) (any, error) {
		if workflows.Attempt(ctx) == 1 {
			return nil, managers.RetryAfter(errors.New("busy"), time.Hour)
		}
		return nil, fmt.Errorf("attempt %d: %w", workflows.Attempt(ctx), managers.Reject(errors.New("closed")))
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 3, Jitter: workflows.NoJitter}})
	withOldAndNewRuns(t, func(w *world, _ bool) {
		began := time.Now()
		w.start("flow", "r", nil)
		got := fmt.Sprint(w.wait("r").Err, time.Since(began).Round(time.Second))
		if want := "error: attempt 2: closed 1h0m0s"; got != want {
			w.Errorf("got %q, want %q", got, want)
		}
	}, workflows.Define("flow", 1, step.Do))
}

func TestAStepThatStopsAMissingOrEndedRunIsNotRetried(t *testing.T) {
	for name, c := range map[string]struct {
		change  managers.RunChange
		retried bool
	}{
		"cancel missing":    {managers.RunChange{ID: "missing", Cancel: true}, false},
		"cancel ended":      {managers.RunChange{ID: "ended", Cancel: true}, false},
		"terminate missing": {managers.RunChange{ID: "missing", Terminate: true}, false},
		"signal missing":    {managers.RunChange{ID: "missing", Signal: "go"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			var attempts atomic.Int32
			step := workflows.NewStep("stop", func(ctx context.Context, stops bool) (any, error) {
				if stops {
					attempts.Add(1)
					workflows.Effects(ctx).Runs = []managers.RunChange{c.change}
				}
				return nil, nil
			}, workflows.StepOptions{})
			inWorld(t, func(w *world) {
				w.start("flow", "ended", false)
				w.wait("ended")
				w.start("flow", "r", true)
				time.Sleep(time.Minute)
				if n, pause := attempts.Load(), w.pauseReason("r"); (n > 1) != c.retried || (pause == "") != c.retried {
					w.Errorf("got %d attempts and the pause %q", n, pause)
				}
			}, workflows.Define("flow", 1, step.Do))
		})
	}
}

// silentLine loses a worker's messages while cut is set, without ending its session.
type silentLine struct {
	*workflowstest.Cluster
	run.Session
	cut *atomic.Bool
}

func (l silentLine) Work(ctx context.Context, w run.Worker) (_ run.Session, err error) {
	l.Session, err = l.Cluster.Work(ctx, w)
	return l, err
}

func (l silentLine) Send(r run.Reply) {
	if !l.cut.Load() {
		l.Session.Send(r)
	}
}

func TestAStepStopsIfItsWorkerIsCutOff(t *testing.T) {
	for _, c := range []struct {
		rules     uint32
		heartbeat time.Duration
		stops     bool
	}{{0, 10 * time.Second, true}, {0, 0, false}, {replayrules.HashedIDs, 10 * time.Second, true}} {
		var cut, stopped atomic.Bool
		step := workflows.NewStep("copy", func(ctx context.Context, _ any) (_ any, err error) {
			for err == nil {
				err = errors.Join(workflows.Heartbeat(ctx, nil), timing.Sleep(ctx, time.Second))
			}
			stopped.Store(true)
			return nil, err
		}, workflows.StepOptions{Heartbeat: c.heartbeat})
		w := &world{flows: []workflows.Defined{workflows.Define("flow", 1, step.Do)}, rules: c.rules}
		w.wrap = func(workflows.Cluster) workflows.Cluster { return silentLine{Cluster: w.Cluster, cut: &cut} }
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			inThisWorld(t, w, func(w *world) {
				w.start("flow", "r", nil)
				for _, outage := range []time.Duration{7 * time.Second, 11 * time.Second} {
					time.Sleep(time.Minute)
					cut.Store(true)
					time.Sleep(outage)
					if got := stopped.Load(); got != (c.stops && outage > c.heartbeat) {
						w.Errorf("%+v: after an outage of %v, stopped is %v", c, outage, got)
					}
					cut.Store(false)
				}
			})
		})
	}
}

func TestDeepValuesPauseTheRunWithTheirCause(t *testing.T) {
	nested := func(n int) json.RawMessage { return []byte(strings.Repeat("[", n) + `"\"[["` + strings.Repeat("]", n)) }
	step := workflows.NewStep("parse", func(_ context.Context, n int) (json.RawMessage, error) { return nested(n), nil },
		workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	inWorld(t, func(w *world) {
		w.start("flow", "fits", []int{499, 1})
		completed[any](w, "fits")
		for want, levels := range map[string][]int{"nest 500 levels deep": {500, 1}, "nest deeper than 500": {1, 600}} {
			w.start("flow", want, levels)
			time.Sleep(time.Minute)
			if _, got := w.blockedBy(want); !strings.Contains(got, want) || strings.Contains(fmt.Sprint(w.kinds(want)), " failed") {
				w.Errorf("got %s and %v, want a pause with %q", got, w.kinds(want), want)
			}
		}
	}, workflows.Define("flow", 1, func(ctx workflows.Context, levels []int) (json.RawMessage, error) {
		_, err := step.Do(ctx, levels[0])
		return nested(levels[1]), err
	}))
}
