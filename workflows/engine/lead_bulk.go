package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/repair"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// A bulk repair retries or dismisses many failed runs. bulkTurn is how many runs it handles in one turn. It then
	// commits its progress, and the next bulk repair gets a turn.
	bulkTurn   = 128
	bulkAtOnce = 16
	// bulkRetryDelay is the delay after a temporary error.
	bulkRetryDelay = 250 * time.Millisecond
	// openRunTimeout is how long a retry waits for an unfinished run with the same id to end.
	openRunTimeout = 5 * time.Second
)

// Repairer retries runs or dismisses their failures, with the permissions of one principal.
type Repairer interface {
	Repair(ctx context.Context, u Unresolved, dismiss bool, note string) error
	Close() error
}

// StrictRepairer is a Repairer that can refuse a retry that might do harm, such as repeating work. The leader uses it
// when it retries failed and paused runs in bulk.
type StrictRepairer interface {
	Repairer
	// RetryStrictly retries a run. It returns check_failed if the retry has a risk, such as repeated work, that is not
	// among the accepted risks.
	RetryStrictly(ctx context.Context, u Unresolved, accept run.Risks, note string) error
}

// bulkRunner executes bulk repairs, which retry or dismiss many failed runs. It handles each run in the ordinary way,
// as the person who started the repair. It changes only runs that failed before the repair's start and its cut-off, so a
// new leader can safely repeat a batch.
type bulkRunner struct {
	engine *Engine
	node   Node
	as     func(principal string) (Repairer, error)
	runs   map[uint64][]uint64 // the sorted run numbers of each active repair
}

// RepairInBulk executes the requests to retry or dismiss many failed runs, until ctx ends. The leader runs it
// concurrently with Lead.
func (e *Engine) RepairInBulk(ctx context.Context, node Node, as func(principal string) (Repairer, error)) {
	r := bulkRunner{engine: e, node: node, as: as, runs: map[uint64][]uint64{}}
	for ctx.Err() == nil {
		var again <-chan time.Time
		more, err := r.round(ctx)
		if err != nil {
			e.logger.Debug("a bulk repair waits", "error", err)
			again = time.After(bulkRetryDelay)
		} else if more {
			continue
		}
		select {
		case <-ctx.Done():
		case <-e.bulkBegun:
		case <-again:
		}
	}
}

// round handles one batch of runs for each active bulk repair, which is a request to retry or dismiss many failed runs.
// It reports whether any repair was active.
func (r *bulkRunner) round(ctx context.Context) (more bool, err error) {
	v := r.node.View()
	list, err := bulk.All(v)
	v.Close()
	for _, b := range list {
		if b.State != run.BulkRunning {
			delete(r.runs, b.Number)
			continue
		}
		more, err = true, errors.Join(err, r.turn(ctx, b))
	}
	return more, err
}

func (r *bulkRunner) turn(ctx context.Context, b *bulk.Repair) error {
	runs, known := r.runs[b.Number]
	if !known {
		groups, err := r.engine.groupsOfBulk(ctx, r.node.View, b)
		if err != nil {
			return err
		}
		runs = slices.Concat(groups...)
		slices.Sort(runs)
		r.runs[b.Number] = runs
	}
	next, _ := slices.BinarySearch(runs, b.Cursor+1)
	runs = runs[next:]
	a := bulk.Advance{Workflow: b.Workflow, Number: b.Number, From: b.Cursor, To: b.Cursor, Left: uint64(len(runs))}
	if b.Total > 0 && len(runs) > 0 { // a repair's first call only counts its runs
		if err := r.repair(ctx, b, runs[:min(len(runs), bulkTurn)], &a); err != nil {
			return err
		}
	}
	done := make(chan *event.Error, 1)
	r.node.Enqueue(ops.AdvanceBulkRepair, a.Encode(), func(err *event.Error) { done <- err })
	select {
	case err := <-done:
		if err != nil {
			return err
		}
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// repair retries or dismisses one batch of runs, and records the outcomes in the given progress report. If it returns
// an error, the leader repeats the batch later.
func (r *bulkRunner) repair(ctx context.Context, b *bulk.Repair, runs []uint64, a *bulk.Advance) error {
	by, err := r.as(b.StartedBy)
	if err != nil {
		return err
	}
	defer by.Close()
	errs, risks := make([]error, len(runs)), make([]run.Risks, len(runs))
	var group sync.WaitGroup
	for begin := range bulkAtOnce {
		group.Go(func() {
			for i := begin; i < len(runs); i += bulkAtOnce {
				risks[i], errs[i] = r.repairRun(ctx, by, b, runs[i])
			}
		})
	}
	group.Wait()
	denied := 0
	for i, err := range errs {
		if err == nil {
			continue
		}
		switch event.CodeOf(err) {
		case event.CodeUnavailable, event.CodeNotLeader, event.CodeOverloaded, event.CodeOutcomeUnknown,
			event.CodeDeadlineExceeded, event.CodeSessionExpired, event.CodeNoSpace:
			return err
		case event.CodeDenied, event.CodeUnauthenticated:
			denied++
		}
		a.Refused++
		a.FirstRefused = cmp.Or(a.FirstRefused, runs[i])
		for kind := range risks[i].Kinds() {
			bulk.AddSkipped(a.Skipped.Of(kind), run.SkippedRuns{Runs: 1, Number: runs[i]})
		}
	}
	a.To, a.Reached, a.Denied = runs[len(runs)-1], uint64(len(runs)), denied == len(runs)
	a.Left -= a.Reached
	return ctx.Err()
}

// repairRun retries one run or dismisses its failure. It returns no error if the run no longer needs that. If a retry
// is refused, repairRun also returns the kinds of possible harm that the person would have to accept.
func (r *bulkRunner) repairRun(ctx context.Context, by Repairer, b *bulk.Repair, number uint64) (run.Risks, error) {
	u, wanted, err := r.failure(b, number)
	if !wanted || err != nil {
		return 0, err
	}
	var refusal error
	strict, retries := by.(StrictRepairer)
	retries = retries && !b.Dismiss && u.State != run.FailureRetrying
	if retries {
		refusal = r.retry(ctx, strict, b, u)
	} else {
		refusal = by.Repair(ctx, u, b.Dismiss, b.Note)
	}
	if refusal == nil || u.State == run.FailureRetrying && event.CodeOf(refusal) == event.CodeCheckFailed {
		return 0, nil // the repair succeeded, or the step's next attempt is already running
	}
	if _, wanted, err := r.failure(b, number); !wanted || err != nil {
		return 0, err
	}
	if retries && event.CodeOf(refusal) == event.CodeCheckFailed {
		return r.risksOf(ctx, u, b.Accept), refusal
	}
	return 0, refusal
}

// retry retries a run. Only one run with a given id can be running. So if several failed runs share an id, a retry may
// first wait for the previous run to end.
func (r *bulkRunner) retry(ctx context.Context, by StrictRepairer, b *bulk.Repair, u Unresolved) error {
	for last := u.Number; ; {
		refusal := by.RetryStrictly(ctx, u, b.Accept, b.Note)
		if event.CodeOf(refusal) != event.CodeCheckFailed || b.Accept&run.RiskReplaced == 0 || !u.State.Ended() {
			return refusal
		}
		patience, cancel := context.WithTimeout(ctx, openRunTimeout)
		other, err := r.engine.Await(patience, r.node, u.ID, 0)
		cancel()
		if err != nil || other.Status == run.Running || other.Number == last {
			return refusal
		}
		last = other.Number
	}
}

// risksOf returns the kinds of possible harm, such as repeated work, that a person must still accept before a run can
// be retried. It returns none if accepting them would not help.
func (r *bulkRunner) risksOf(ctx context.Context, u Unresolved, accepted run.Risks) run.Risks {
	plan, err := r.engine.PlanRetry(ctx, r.node.View, Retry{Run: u.ID, Number: u.Number, Preview: true, Accept: accepted})
	if err != nil || len(plan.Undecided)+len(plan.Pauses) > 0 {
		return 0
	}
	_, kinds := accepted.Left(plan.Risks)
	return kinds
}

func (r *bulkRunner) failure(b *bulk.Repair, number uint64) (u Unresolved, wanted bool, err error) {
	v := r.node.View()
	defer v.Close()
	f, err := failures.UnresolvedOf(v, number)
	u = publicFailure(f)
	if err != nil || !b.Selects(u.State, u.Group(), hasFailedCompensation(v, number)) {
		return u, false, err
	}
	late, err := b.IsTooLate(v, number, u.Time)
	return u, !late, err
}

// hasFailedCompensation reports whether a retry can repeat the compensation of a run that was canceled or has timed out.
func hasFailedCompensation(v *core.View, number uint64) bool {
	r, err := rows.ViewRun(v, number)
	if err != nil {
		return false // The run has been deleted.
	}
	has, _ := repair.HasFailedCompensation(v, r) // An unreadable list leaves the run among the failures.
	return has
}

// groupsOfBulk returns the numbers of the runs that b must retry or dismiss, with one list for each group of failures.
// No list is empty.
func (e *Engine) groupsOfBulk(ctx context.Context, view func() *core.View, b *bulk.Repair) (groups [][]uint64, _ error) {
	var candidates []failureGroup
	complete, err := e.eachFailureGroup(ctx, func(g *failureGroup) {
		if g.workflow == b.Workflow && b.Selects(g.state, g.id, true) {
			candidates = append(candidates, failureGroup{state: g.state, runs: slices.Clone(g.runs)})
		}
	})
	if err != nil {
		return nil, err
	}
	if !complete {
		return nil, event.Errorf(event.CodeUnavailable, "the leader still counts the failures")
	}
	v := view()
	defer v.Close()
	for _, group := range candidates {
		var runs []uint64
		for _, r := range group.runs {
			late, err := b.IsTooLate(v, r.number, r.time)
			if err != nil {
				return nil, err
			}
			if !late && (b.Covers(group.state) || hasFailedCompensation(v, r.number)) {
				runs = append(runs, r.number)
			}
		}
		if len(runs) > 0 {
			groups = append(groups, runs)
		}
	}
	return groups, nil
}
