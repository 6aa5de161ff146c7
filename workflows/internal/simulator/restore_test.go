package simulator

import (
	"time"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// backup is the cluster at a time between two acts.
type backup struct {
	at      time.Time
	entries []hooks.Entry
	runs    []*seenRun
}

func (w *world) takeBackup() {
	w.backups = append(w.backups, backup{time.Now(), w.hooks.Entries(), copyRuns(w.runs)})
}

// restore replaces the cluster with one of its backups. The bank keeps its books.
func (w *world) restore(a act) error {
	b, ok := choose(a.target, w.backups)
	if !ok {
		return errNoTarget
	}
	w.log("restore the backup of %v", b.at.Sub(w.began))
	w.close()
	w.backups = where(w.backups, func(other backup) bool { return !other.at.After(b.at) })
	w.facts.forgetAfter(b.at)
	w.runs = copyRuns(b.runs)
	w.excuseLostWork(b)
	w.open(b.entries)
	return nil
}

// unrecordedCalls returns the calls at the bank whose ids are in no history.
func (w *world) unrecordedCalls() []call {
	recorded := map[string]bool{}
	for _, r := range w.runs {
		for _, e := range r.history {
			for c := range ids.CallsOf(&e.Event) {
				recorded[ids.Step(r.ID, c.Hash)] = true
			}
		}
	}
	return w.bank.callsWhere(func(c call) bool { return !recorded[c.id] })
}

// excuseLostWork applies the limits that docs/reference/delivery/events.md states. A call that the backup has recorded keeps its id.
func (w *world) excuseLostWork(b backup) {
	for _, c := range w.bank.callsWhere(func(c call) bool { return w.isStrict() && c.at.After(b.at) }) {
		if r := w.lastRun(c.work.flow()); r == nil || !r.hasResult(c.work) {
			w.excuse("a lost result", []*part{c.work}, refundOwed)
		}
	}
	for _, c := range w.unrecordedCalls() {
		work := []*part{c.work}
		switch {
		case c.work.is(request) && c.at.Add(c.work.takes).After(b.at):
			w.excuse("a lost response", work, bookedTwice)
		case c.id == "" && !c.at.After(b.at):
		case c.refund:
			w.excuse("a lost refund", work, sharedID, refundedTwice, notPaid, undoneByChild)
		default:
			w.excuse("a lost call", work, sharedID, bookedTwice, begunTwice, updatedTwice, refundOwed)
		}
	}
}
