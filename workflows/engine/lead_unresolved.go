package engine

import (
	"cmp"
	"context"
	"slices"
	"time"
	"unique"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	maxGroupsListed = 100
	// notesTimeout is how long withFailureIndex waits for the dispatcher to handle its pending change notifications.
	notesTimeout = 5 * time.Second
)

// failureIndex keeps all failures that nobody has dealt with in the leader's memory, using about 70 bytes for each run.
// A change notification only says which run to read again, so the index cannot drift from the rows. The index stores no
// error messages.
type failureIndex struct {
	groups  map[string]*failureGroup
	groupOf map[uint64]*failureGroup // keyed by run number
	stale   []uint64                 // runs whose failures may have changed, and must be read again
}

// failureGroup has the runs of one workflow that fail for the same cause and are in the same state, such as paused.
type failureGroup struct {
	id, workflow     string
	state            run.FailureState
	cause, errorType failures.Digest
	runs             []failedRun // sorted by run number; never empty
	alarmed          bool
	// This flag is true if the failing step probably crashes its worker. That harms other runs, so the leader raises an
	// alarm immediately.
	blamed bool
	// lacksRight means that a permission is missing. Only an administrator can fix that, so the leader
	// raises an alarm immediately.
	lacksRight bool
	// onlyInterrupted means that the only problem is interrupted calls. That is routine, so it raises no alarm.
	onlyInterrupted bool
}

type failedRun struct {
	number uint64
	time   int64
	sums   errorSums
	at     knownPlace
}

func (g *failureGroup) place(number uint64) int {
	i, _ := slices.BinarySearchFunc(g.runs, number, func(r failedRun, n uint64) int { return cmp.Compare(r.number, n) })
	return i
}

// observe handles a change notification about a run. If the change may affect the run's failure, it marks
// the run to be read again.
func (x *failureIndex) observe(noted any) {
	var number uint64
	var fails bool
	switch n := noted.(type) {
	case note.Run:
		number, fails = n.Number, n.Blocked || n.Paused || n.Unfinished || rows.Status(n.Is).IsFailure()
	case note.Step:
		number, fails = n.Number, n.Again
	case note.Latest:
		number, fails = n.Number, n.Is
	case note.Forgotten:
		number = n.Number
	}
	if fails || x.groupOf[number] != nil {
		x.stale = append(x.stale, number)
	}
}

// refresh updates the index of failures, by reading the runs that have changed since the last refresh.
func (x *failureIndex) refresh(node Node) error {
	if len(x.stale) == 0 {
		return nil
	}
	v := node.View()
	defer v.Close()
	for _, number := range slices.Compact(x.stale) {
		if err := x.read(v, number); err != nil {
			return err
		}
	}
	x.stale = nil
	return nil
}

func (x *failureIndex) read(v *core.View, number uint64) error {
	u, err := failures.UnresolvedOf(v, number)
	if u.State == "" || err != nil {
		x.remove(number)
		return err
	}
	id := u.Group()
	g := x.groups[id]
	if g == nil {
		g = &failureGroup{id: id, workflow: u.Workflow, state: u.State, cause: u.Cause(), errorType: failures.DigestOf(u.ErrorType), blamed: u.Blamed}
		g.lacksRight = u.LacksRight()
		g.onlyInterrupted = u.OnlyInterrupted
		x.groups[id] = g
	}
	failed := failedRun{number: number, time: u.Time, sums: sumsOf(u.Error)}
	if !u.State.Ended() {
		failed.at = unique.Make(failurePlace{step: u.Step})
	}
	if x.groupOf[number] == g {
		g.runs[g.place(number)] = failed
		return nil
	}
	x.remove(number)
	x.groupOf[number] = g
	g.runs = slices.Insert(g.runs, g.place(number), failed)
	return nil
}

func (x *failureIndex) remove(number uint64) {
	g := x.groupOf[number]
	if g == nil {
		return
	}
	delete(x.groupOf, number)
	// Shift the shorter side of the slice. Bulk retries and dismissals remove the oldest runs first, which
	// are at the front.
	if i := g.place(number); i < len(g.runs)/2 {
		copy(g.runs[1:], g.runs[:i])
		g.runs = g.runs[1:]
	} else {
		g.runs = slices.Delete(g.runs, i, i+1)
	}
	if len(g.runs) == 0 {
		delete(x.groups, g.id)
	}
}

// eachFailureGroup calls f for each group of runs that failed in the same way; see withFailureIndex.
func (e *Engine) eachFailureGroup(ctx context.Context, f func(*failureGroup)) (complete bool, _ error) {
	return e.withFailureIndex(ctx, func(x *failureIndex) {
		for _, g := range x.groups {
			f(g)
		}
	})
}

// withFailureIndex waits until the dispatcher has handled its pending change notifications. It then calls f under the
// dispatcher's lock. It reports whether the leader has finished its initial scan of the runs.
func (e *Engine) withFailureIndex(ctx context.Context, f func(*failureIndex)) (complete bool, _ error) {
	d, err := e.leader()
	if err != nil {
		return false, err
	}
	taken := make(chan struct{})
	d.inbox.Add(func() { close(taken) })
	select {
	case <-taken:
	case <-time.After(notesTimeout):
		return false, event.Errorf(event.CodeUnavailable, "the leader is busy or has changed; ask again")
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	f(&d.troubles.index)
	return d.troubles.survey == nil, nil
}

// FailureList has the failures of runs that nobody has dealt with. It corresponds to edri.v1.ListFailuresResponse.
type FailureList struct {
	Groups    []FailureGroup
	Counts    []run.FailureCount
	Complete  bool
	Repairs   []run.BulkProgress
	Forgotten []run.ForgottenFailures
	// OtherErrors has a few more error messages for each element of Groups, keyed by the group's id. They differ from
	// the message of the group's example run.
	OtherErrors map[string][]string
	// Steps has the steps at which the runs of each element of Groups have failed, keyed by the group's id.
	Steps map[string][]run.FailedStep
}

// FailureGroup counts the runs that failed in the same way, and has one of them as an example.
type FailureGroup struct {
	ID      string
	Runs    int
	Example Unresolved // the newest run
}

// ListFailures returns the failures that nobody has dealt with. The last argument selects the workflows to include.
// Only the leader can answer.
func (e *Engine) ListFailures(ctx context.Context, view func() *core.View, shows func(workflow string) bool) (list FailureList, err error) {
	counts := map[[2]string]run.FailureCount{}
	others := map[string][]failedRun{}
	tally := newStepTally()
	list.Complete, err = e.eachFailureGroup(ctx, func(g *failureGroup) {
		if !shows(g.workflow) {
			return
		}
		if len(g.runs) > 1 {
			others[g.id] = g.otherExamples()
		}
		tally.addGroup(g)
		newest := g.runs[len(g.runs)-1]
		list.Groups = append(list.Groups, FailureGroup{g.id, len(g.runs), Unresolved{Number: newest.number, Workflow: g.workflow, State: g.state}})
		key := [2]string{g.workflow, string(g.state)}
		n := counts[key]
		n.Workflow, n.State = g.workflow, g.state
		n.Runs += uint64(len(g.runs))
		if g.alarmed {
			n.Alarmed += uint64(len(g.runs))
		}
		counts[key] = n
	})
	if err != nil {
		return list, err
	}
	for _, n := range counts {
		list.Counts = append(list.Counts, n)
	}
	slices.SortFunc(list.Counts, func(a, b run.FailureCount) int {
		return cmp.Or(cmp.Compare(a.Workflow, b.Workflow), cmp.Compare(a.State, b.State))
	})
	slices.SortFunc(list.Groups, func(a, b FailureGroup) int {
		return cmp.Or(cmp.Compare(b.Runs, a.Runs), cmp.Compare(b.Example.Number, a.Example.Number))
	})
	list.Groups = list.Groups[:min(len(list.Groups), maxGroupsListed)]
	if err := e.rememberPlaces(ctx, tally.read(view, list.Groups)); err != nil {
		return list, err
	}
	v := view()
	defer v.Close()
	list.OtherErrors, list.Steps = map[string][]string{}, map[string][]run.FailedStep{}
	for i, g := range list.Groups {
		list.Steps[g.ID] = tally.steps(g.ID)
		list.OtherErrors[g.ID], err = errorsOf(v, g.ID, others[g.ID])
		if err != nil {
			return list, err
		}
		u, err := failures.UnresolvedOf(v, g.Example.Number)
		if err != nil {
			return list, err
		}
		if u.Group() == g.ID { // else the run has just changed, and the group is shown without an example
			list.Groups[i].Example = publicFailure(u)
		}
	}
	if list.Forgotten, err = failures.ListForgotten(v, shows); err != nil {
		return list, err
	}
	list.Repairs, err = bulk.List(v, shows)
	return list, err
}
