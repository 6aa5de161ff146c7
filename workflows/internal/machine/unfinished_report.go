package machine

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// A run can be terminated without a worker. So each commit of the run's progress reports what the run
// leaves undone if it ends now. The report is not part of the history, and a replay makes it again.

// maxUnfinishedNames is how many names a report of unfinished work lists for each kind of work. Further
// work is counted without a name.
const maxUnfinishedNames = 4

// unfinishedWork tracks the work that the run would leave undone if it ended now.
type unfinishedWork struct {
	counts   map[workName]int        // counts compensations and unread failures
	names    []string                // the compensation names and error types that an SDK has reported
	failures map[uint64]*callFailure // failed operations of code in another language, by sequence number
	steps    failedSteps

	lateReceivers []*Op // coroutines that received a signal and returned after they had lost a race
	// interrupted counts, by name, the calls that the code has canceled, and that may have taken effect.
	interrupted map[string]int

	// The parts of the machine that it uses.
	co       *coroutines
	def      *Definition
	ops      *opTable
	rules    *rules
	settling *settling
}

type workName struct{ kind, name string }

// callFailure is the failure of a step, of a coroutine, or of a child whose parent must handle it.
type callFailure struct {
	workName
	err    error // set only for Go code
	unread bool
}

func (u *unfinishedWork) add(kind, name string, n int) {
	if name != "" && event.CheckName("name", name) != nil {
		name = ""
	}
	if u.counts == nil {
		u.counts = map[workName]int{}
	}
	key := workName{kind, name}
	u.counts[key] += n
	if u.counts[key] <= 0 {
		delete(u.counts, key)
	}
}

// noteChildFailure counts the failure of a child run as unfinished work, until the parent's code reads the error.
func (u *unfinishedWork) noteChildFailure(o *Op, status run.Status, err *run.Error) {
	if status != run.Failed && status != run.TimedOut {
		return
	}
	refused := err.Type == run.ErrorNotFound || err.Type == run.ErrorInvalid || err.Type == run.ErrorQuota
	if o.onClose() == run.CloseAbandon && !refused {
		return // the cluster lists the child itself as an unresolved failure
	}
	u.noteFailure(o, unfinished.ChildFailureUnread, err)
}

// noteStepFailure counts the failure of a step as unfinished work, until the workflow's code reads the error.
func (u *unfinishedWork) noteStepFailure(o *Op, err error) {
	kind := unfinished.StepFailureUnread
	if o.compensates() {
		kind = unfinished.CompensationFailed
	}
	u.noteFailure(o, kind, err)
}

// noteFailure counts the failure of an operation as unfinished work, until the workflow's code reads the error.
func (u *unfinishedWork) noteFailure(o *Op, kind string, err error) {
	f := &callFailure{workName: workName{kind, o.name}}
	u.setRead(f, false)
	if u.def.Worker == nil {
		o.failure, f.err = f, err
		return
	}
	if u.failures == nil {
		u.failures = map[uint64]*callFailure{}
	}
	u.failures[o.seq] = f
}

// setRead records whether the workflow's code has read a failure, and updates the count of unread failures.
// f may be nil.
func (u *unfinishedWork) setRead(f *callFailure, read bool) {
	if f == nil || f.unread != read {
		return
	}
	f.unread = !read
	if read {
		u.add(f.kind, f.name, -1)
	} else {
		u.add(f.kind, f.name, 1)
	}
}

// readError notes that Go code has read the error of an operation.
func (o *Op) readError() {
	if o.failure != nil && !o.m.co.current.readOnly {
		o.m.co.current.lastRead = o.failure
		o.m.unfinished.setRead(o.failure, true)
		o.m.co.leaveIfAbandoned() // the worker reports unread failures even if the code gets stuck next
	}
}

// passOn is called when a coroutine returns an error. If that error is the failure of a step or a child,
// the failure counts as unread again until the workflow's code reads the coroutine's result.
func (u *unfinishedWork) passOn(coroutine *Op, err error) {
	if f := coroutine.m.co.current.lastRead; f != nil && f.kind != unfinished.BranchFailureUnread && run.WrapsFailure(err, f.err) {
		coroutine.failure = f
		u.setRead(f, coroutine.lostRace && f.kind == unfinished.StepFailureUnread)
	}
}

// noteBranchFailure counts a coroutine's error as unfinished work, until the workflow's code reads it. It skips an
// error that passOn has counted, and a coroutine that was canceled or has lost a race.
func (u *unfinishedWork) noteBranchFailure(coroutine *Op, err *run.Error) {
	unwanted := coroutine.lostRace || coroutine.scope.err != nil || err == nil || err.Type == run.ErrorCanceled
	if !u.rules.settles() || coroutine.failure != nil || unwanted {
		return
	}
	coroutine.failure = &callFailure{workName: workName{unfinished.BranchFailureUnread, err.Type}}
	u.setRead(coroutine.failure, false)
}

// takeUnfinished applies the changes to the unfinished work that an SDK reports.
func (u *unfinishedWork) takeUnfinished(changes []foreign.Unfinished) {
	for _, c := range changes {
		switch c.Kind {
		case unfinished.CompensationOwed, unfinished.CompensationFailed:
			u.add(c.Kind, u.boundedName(c.Name), c.Add)
		case unfinished.BranchFailureUnread:
			if u.rules.settles() {
				u.add(c.Kind, u.boundedName(c.Name), c.Add)
			}
		case unfinished.ChildFailureUnread: // SDKs use this kind for steps too
			u.setRead(u.failures[c.Seq], c.Add < 0)
		case unfinished.ChildNotAwaited:
			if o := u.ops.open[c.Seq]; o != nil {
				o.awaited = c.Add < 0
			}
		}
	}
}

// boundedName returns a name from an SDK, or "" if it is too long or there are too many names. Without a
// limit, an SDK could send any number of names.
func (u *unfinishedWork) boundedName(name string) string {
	if slices.Contains(u.names, name) {
		return name
	}
	if len(u.names) == unfinished.MaxItems || len(name) > event.MaxNameBytes {
		return ""
	}
	u.names = append(u.names, name)
	return name
}

// reportUnfinished adds to the run's next commit a list of the work that the run leaves undone if it ends now.
func (d *Driver) reportUnfinished(a *run.Advance) {
	var end *run.End
	if d.m.outcome.halted() {
		end = EndOf(a)
	}
	succeeds := end != nil && (end.Status == run.Completed || end.Status == run.Continued)
	omitted := []string{unfinished.StepFailureUnread, unfinished.BranchFailureUnread}
	if succeeds {
		omitted = []string{unfinished.CompensationOwed}
	}
	var report unfinishedWork
	byCode := end != nil && d.m.outcome.halt == nil // reportOpenCalls then judges each open call
	for w, n := range d.m.unfinished.counts {
		if !slices.Contains(omitted, w.kind) && !(byCode && w.kind == unfinished.CallOpen) {
			report.add(w.kind, w.name, n)
		}
	}
	if byCode {
		d.reportOpenCalls(&report, succeeds)
		if n := len(d.m.calls.droppedCalls()); n > 0 {
			report.add(unfinished.CallDropped, "", n)
		}
	}
	if succeeds {
		d.m.unfinished.reportLostSignals(&report)
	} else {
		for name, n := range d.m.unfinished.interrupted {
			report.add(unfinished.CallInterrupted, name, n)
		}
	}
	if end == nil && d.m.compensations.hasCompensated() {
		report.add(unfinished.Compensating, "", 1)
	}
	if end != nil && end.Status == run.Failed {
		a.ExpectedError = d.m.unfinished.expects(end.Err) && !d.m.unfinished.hasOtherFailure()
	}
	a.Unfinished = report.items()
}

func (d *Driver) reportOpenCalls(report *unfinishedWork, succeeds bool) {
	for _, o := range d.m.ops.open {
		switch {
		case o.overdue:
		case o.kind == opChild && succeeds && o.isForgottenChild():
			report.add(unfinished.ChildNotAwaited, o.name, 1)
		case (d.m.settling.cancelled || !succeeds) && d.m.unfinished.reportsInterruptions() && d.mayTakeEffect(o):
			report.add(unfinished.CallInterrupted, o.name, 1)
		case o.kind != opStep || o.canceled:
		case o.state == opBackoff || o.state == opBlocked:
			if succeeds {
				report.add(unfinished.StepFailing, o.name, 1)
			}
		case !d.hasBegun(o):
			report.add(unfinished.StepNotBegun, o.name, 1)
		}
	}
}

// isForgottenChild reports whether the run's end terminates an open child that the workflow's code has
// neither awaited nor canceled.
func (o *Op) isForgottenChild() bool {
	return !o.awaited && !o.canceled && o.scope.err == nil && o.onClose() == run.CloseTerminate
}

// hasBegun reports whether an attempt of an open step is known to have begun.
func (d *Driver) hasBegun(o *Op) bool {
	if o.attempt > 1 || d.attempts.HasBegun(o.seq) {
		return true
	}
	isOwn := func(res *Result) bool { return res != nil && res.Seq == o.seq }
	return slices.ContainsFunc(d.results, isOwn) || slices.ContainsFunc(d.front, func(p pending) bool { return isOwn(p.result) })
}

// items returns the counts of unfinished work, sorted by kind and name. It merges the names beyond
// maxUnfinishedNames into one item.
func (u *unfinishedWork) items() (items []run.Unfinished) {
	var all []run.Unfinished
	for w, n := range u.counts {
		all = append(all, run.Unfinished{Kind: w.kind, Name: w.name, Count: uint64(n)})
	}
	slices.SortFunc(all, func(a, b run.Unfinished) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	for _, item := range all {
		last := len(items) - 1
		if last >= maxUnfinishedNames && items[last-maxUnfinishedNames].Kind == item.Kind {
			items[last].Name = ""
			items[last].Count += item.Count
		} else {
			items = append(items, item)
		}
	}
	return items
}

// A run that fails with one of Options.ExpectedErrors is not listed for operators as an unresolved failure.
// That must not hide the failure of a parallel step, such as a charge whose answer was lost.

// failedSteps records the order of a run's latest step failures, so that an expected error does not hide another
// failure. A field is 0 if there was no such failure.
type failedSteps struct {
	expected uint64 // the number of the last step that has failed with an expected error
	other    uint64 // the number of the run's latest operation when a step failed in another way
}

func (u *unfinishedWork) expects(err *run.Error) bool {
	return slices.Contains(u.def.Options.ExpectedErrors, err.Type)
}

// noteStepError is called when a step ends with an error.
func (u *unfinishedWork) noteStepError(o *Op, err error) {
	switch {
	case len(u.def.Options.ExpectedErrors) == 0:
	case u.expects(run.ToError(err)):
		u.steps.expected = o.seq
	case run.ToError(err).Type != run.ErrorCanceled || o.hasFailedAttempt():
		u.steps.other = u.ops.last
	}
}

// hasOtherFailure reports whether an expected error (Options.ExpectedErrors) could hide another step's failure.
// That is the case if a step is still being retried. It is also the case if a step failed in another way after the
// code had called the step with the expected error.
func (u *unfinishedWork) hasOtherFailure() bool {
	for _, o := range u.ops.open {
		if o.kind == opStep && o.hasFailedAttempt() {
			return true
		}
	}
	steps := u.steps
	return steps.expected != 0 && steps.other >= steps.expected
}

func (o *Op) hasFailedAttempt() bool { return o.state == opBackoff || o.attempt > 1 }
