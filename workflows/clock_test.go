package workflows_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// elsewhere is a cluster whose clocks differ from the worker's.
type elsewhere struct {
	*workflowstest.Cluster
	ahead time.Duration
}

type elsewhereSession struct {
	run.Session
	ahead time.Duration
}

func (c elsewhere) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	s, err := c.Cluster.Work(ctx, w)
	return elsewhereSession{s, c.ahead}, err
}

func (s elsewhereSession) Receive() ([]run.Message, error) {
	messages, err := s.Session.Receive()
	if len(messages) > 0 {
		messages[0].Now = time.Now().Add(s.ahead).UTC()
	}
	return messages, err
}

// The time of a run is the cluster's, and the worker's wall clock does not count.
func TestARunHasTheTimeOfTheCluster(t *testing.T) {
	for _, ahead := range []time.Duration{-time.Hour, 0, 1000 * time.Hour} {
		t.Run(fmt.Sprint(ahead), func(t *testing.T) {
			takes := workflows.NewStep("takes", func(context.Context, int) (int, error) {
				time.Sleep(time.Minute)
				return 0, nil
			}, workflows.StepOptions{ScheduleToClose: 2 * time.Minute})
			flow := workflows.Define("clocks", 1, func(ctx workflows.Context, _ struct{}) ([]time.Time, error) {
				times := []time.Time{workflows.Now(ctx)}
				for range 3 {
					if _, err := takes.Do(ctx, 0); err != nil {
						return nil, err
					}
					times = append(times, workflows.Now(ctx))
				}
				return times, nil
			})
			w := &world{flows: []workflows.Defined{flow}}
			w.wrap = func(workflows.Cluster) workflows.Cluster { return elsewhere{w.Cluster, ahead} }
			inThisWorld(t, w, func(w *world) {
				began := time.Now()
				w.start("clocks", "r", nil)
				for i, got := range completed[[]time.Time](w, "r") {
					// Events that the test's cluster itself records have the worker's time, and
					// none is before another.
					want := began.Add(max(0, ahead)).Add(time.Duration(i) * time.Minute)
					if ahead >= 0 && !got.Equal(want) {
						t.Errorf("time %d is %v, want %v", i, got, want)
					}
					if got.Before(began) {
						t.Errorf("time %d is %v, before the start", i, got)
					}
				}
			})
		})
	}
}
