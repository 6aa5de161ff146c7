package workflows

import (
	"cmp"
	"errors"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/unfinished"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// A run can be terminated without a worker. So each advance reports what the run leaves undone if it ends now.
// The report is no part of the history, and a replay makes it again.

// maxUnfinishedNames is how many names of one kind a report has. The others are counted without a name.
const maxUnfinishedNames = 4

// unfinishedWork is what a machine knows of the work that is not finished.
type unfinishedWork struct {
	counts   map[workName]int         // of compensations, and of unread failures of children
	names    []string                 // of the compensations of foreign code
	children map[uint64]*childFailure // by seq
	recorded []callID                 // the calls that the replayed history records after its last reset
	made     []uint64                 // the numbers of the calls that the code has made
}

type workName struct{ kind, name string }

// childFailure is the failure of a child that the cluster leaves to its parent.
type childFailure struct {
	workflow string
	err      error
	unread   bool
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

// noteChildFailure counts the failure of a child as unread.
func (m *machine) noteChildFailure(o *op, status Status, err *Error) {
	if status != Failed && status != TimedOut || m.code != nil && !m.def.reportsUnfinished {
		return
	}
	refused := err.Type == ErrorNotFound || err.Type == ErrorInvalid || err.Type == ErrorQuota
	if o.onClose() == CloseAbandon && !refused {
		return // the child itself stays unresolved
	}
	u := &m.unfinished
	if u.children == nil {
		u.children = map[uint64]*childFailure{}
	}
	o.childFailure = &childFailure{workflow: o.name, err: err}
	u.children[o.seq] = o.childFailure
	u.setRead(o.childFailure, false)
}

// setRead says whether the code has read a failure, which may be nil.
func (u *unfinishedWork) setRead(f *childFailure, read bool) {
	if f == nil || f.unread != read {
		return
	}
	f.unread = !read
	if read {
		u.add(unfinished.ChildFailureUnread, f.workflow, -1)
	} else {
		u.add(unfinished.ChildFailureUnread, f.workflow, 1)
	}
}

// readError notes that Go code has read the error of an op.
func (o *op) readError() {
	if o.childFailure != nil && !o.m.co.current.looks {
		o.m.co.current.lastRead = o.childFailure
		o.m.unfinished.setRead(o.childFailure, true)
	}
}

// passOn makes a child's failure unread again if a coroutine returns it, until the code reads the coroutine's result.
func (u *unfinishedWork) passOn(coroutine *op, err error) {
	if f := coroutine.m.co.current.lastRead; f != nil && errors.Is(err, f.err) {
		coroutine.childFailure = f
		u.setRead(f, false)
	}
}

// take takes the changes that an SDK reports.
func (u *unfinishedWork) take(changes []foreign.Unfinished) {
	for _, c := range changes {
		switch c.Kind {
		case unfinished.CompensationOwed, unfinished.CompensationFailed:
			u.add(c.Kind, u.boundedName(c.Name), c.Add)
		case unfinished.ChildFailureUnread:
			u.setRead(u.children[c.Seq], c.Add < 0)
		}
	}
}

// boundedName returns "" for all but the first names of compensations, since a worker may invent any number.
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

// reportUnfinished adds the unfinished work to an advance.
func (r *live) reportUnfinished(a *Advance) {
	if r.run.Feature < feature.KeepFailures {
		return
	}
	var end *End
	if r.m.halted() {
		end = endOf(a)
	}
	succeeds := end != nil && (end.Status == Completed || end.Status == Continued)
	var report unfinishedWork
	for w, n := range r.m.unfinished.counts {
		if !succeeds || w.kind != unfinished.CompensationOwed {
			report.add(w.kind, w.name, n)
		}
	}
	if end != nil && r.m.halt == nil {
		r.reportOpenSteps(&report, succeeds)
		if n := r.m.droppedCalls(); n > 0 {
			report.add(unfinished.CallDropped, "", n)
		}
	}
	a.Unfinished = report.items()
	if end != nil && end.Status == Failed {
		a.ExpectedError = slices.Contains(r.def.options.ExpectedErrors, end.Err.Type)
	}
}

func (r *live) reportOpenSteps(report *unfinishedWork, succeeds bool) {
	for _, o := range r.m.ops {
		switch {
		case o.kind != opStep || o.canceled:
		case o.state == opBackoff || o.state == opBlocked:
			if succeeds {
				report.add(unfinished.StepFailing, o.name, 1)
			}
		case !r.hasBegun(o):
			report.add(unfinished.StepNotBegun, o.name, 1)
		}
	}
}

// hasBegun reports whether an attempt of an open step is known to have begun.
func (r *live) hasBegun(o *op) bool {
	if t := r.tasks[o.seq]; o.attempt > 1 || t != nil && t.state.Load() == taskBegun {
		return true
	}
	isOwn := func(res *result) bool { return res != nil && res.seq == o.seq }
	return slices.ContainsFunc(r.results, isOwn) || slices.ContainsFunc(r.front, func(p pending) bool { return isOwn(p.result) })
}

// droppedCalls counts the recorded hashes that no call of the code has. A retry drops the reaction to a failure on purpose.
func (m *machine) droppedCalls() int {
	u := &m.unfinished
	if len(u.recorded) == 0 || !m.hashed() {
		return 0
	}
	dropped := map[ids.Hash]bool{}
	for _, id := range u.recorded {
		if !m.followsRetriedFailure(id.at) {
			dropped[id.hash] = true
		}
	}
	for _, seq := range u.made {
		delete(dropped, m.ids.bySeq[seq].hash)
	}
	return len(dropped)
}

// items returns the counts in order.
func (u *unfinishedWork) items() (items []Unfinished) {
	var all []Unfinished
	for w, n := range u.counts {
		all = append(all, Unfinished{w.kind, w.name, uint64(n)})
	}
	slices.SortFunc(all, func(a, b Unfinished) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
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
