package engine

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/retention"
)

const (
	// sweepInterval is the pause between rounds through the deleted runs. Those of a pause share their commits.
	sweepInterval = 5 * time.Second
	// An open run raises an alarm when it has kept expired events for heldLong.
	heldLong     = 24 * time.Hour
	heldInterval = time.Minute
	heldAlarm    = "retention held"
)

// DeletedRunData returns the positions of all that can still be read of the deleted runs with an id: history, output,
// requests, responses and reports of dead letters. It ignores whether the cluster keeps such data. Purge them in the
// order given, so that the next search finds what an interrupted purge has left.
func DeletedRunData(v *core.View, id string) ([]event.Position, error) {
	return retention.DeletedRunData(v, id)
}

// OrphanedRequests returns the requests and responses of the runs whose histories a rule or the purge of a stream has
// deleted. It covers the runs with the given id or with an id below it. DeletedRunData misses these events, because it needs the history.
func OrphanedRequests(v *core.View, id string) ([]event.Position, error) {
	return retention.OrphanedRequests(v, id)
}

// LateOutput returns the output from a position on whose history is purged. Call it after a purge of DeletedRunData or
// EndedRunData, because a step may have written more since that search. It takes the ids of the purged runs by their
// numbers, and returns their output (own) apart from that of other runs.
func LateOutput(v *core.View, from event.Position, runs map[uint64]string) (own, others []event.Position, _ error) {
	return retention.LateOutput(v, from, runs)
}

// IsHeld reports whether a reader, such as a subscription, needs one of some events and may still hold it. The current
// time (now) is in nanoseconds since 1970.
func IsHeld(v *core.View, positions []event.Position, now int64) (bool, error) {
	return retention.IsHeld(v, positions, now)
}

// EndedRunData is like DeletedRunData, for some ended runs with one id. It includes the deleted runs that they continue,
// retry or reset, and no other run with the id. It also returns the numbers of all these runs.
func EndedRunData(v *core.View, runs []Run) ([]event.Position, []uint64, error) {
	states := make([]run.Run, len(runs))
	for i, r := range runs {
		states[i] = r.Run
	}
	return retention.EndedRunData(v, states)
}

// LeadRetention purges the data of deleted runs, and raises the alarm about an open run that stops the cluster's
// retention limits, until ctx ends. The leader runs it concurrently with Lead. It does nothing in a cluster for tests
// (RememberOutcomes), where a test may look at a run's events after months have passed.
func (e *Engine) LeadRetention(ctx context.Context, node Node) error {
	if e.applier.Expired != nil {
		return nil
	}
	defer node.ClearAlarms(heldAlarm, nil)
	var sweep retention.Sweep
	var checked time.Time
	for pause := time.Second; timing.Sleep(ctx, pause) == nil; {
		began := time.Now()
		more, err := sweepOnce(ctx, node, &sweep)
		pause = sweepInterval
		if more {
			pause = time.Since(began) // the leader has other work
		}
		if err == nil && began.Sub(checked) >= heldInterval {
			checked, err = began, alarmOfHolder(node)
		}
		if err != nil && event.CodeOf(err) != event.CodeCompacted { // that means that a file was deleted during a read
			return fmt.Errorf("retention of runs: %w", err)
		}
	}
	return nil
}

// sweepOnce purges the data of one batch of deleted runs, and reports whether the next batch may follow at once.
func sweepOnce(ctx context.Context, node Node, sweep *retention.Sweep) (more bool, err error) {
	v := node.View()
	body, more, err := sweep.Next(v, node.Now())
	v.Close()
	if body == nil || err != nil {
		return more && err == nil, err
	}
	answer := make(chan *event.Error, 1)
	node.Enqueue(ops.PurgeRunData, body, func(err *event.Error) { answer <- err })
	select {
	case err := <-answer:
		return more && err == nil, nil // after a refusal, the next round finds the same runs
	case <-ctx.Done():
		return false, nil
	}
}

func alarmOfHolder(node Node) error {
	v := node.View()
	defer v.Close()
	r, err := retention.OldestHolder(v, node.Now()-int64(heldLong))
	if r == nil {
		node.ClearAlarms(heldAlarm, nil)
		return err
	}
	what := fmt.Sprintf("retention has waited for more than a day for an open run of workflow %s", r.Type)
	const advice = "; end the run, let it continue as new, or use retention rules instead of the cluster's limits"
	core.PrivateAlarm{Text: what + ": " + r.Name() + advice, Public: what + advice, Object: core.Workflows, Name: string(r.Type)}.Raise(node, heldAlarm)
	return nil
}
