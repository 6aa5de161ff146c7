package engine

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// reset executes reset_run: another run of the id takes over the beginning of a run's
// history, and goes on from there. The code asks again for the operations that it waited for at
// that point.
func (x *execution) reset(o resetOp) ([]byte, error) {
	next, err := x.replace(o, 0)
	if err != nil {
		return nil, err
	}
	return started(next.number, true), nil
}

// replace executes a reset or a retry, and returns the new run. That begins no earlier than notBefore.
func (x *execution) replace(o resetOp, notBefore int64) (*run, error) {
	r, err := x.find(o.target)
	if err != nil {
		return nil, err
	}
	history, events, ok := cut(r.history, event.Revision(o.revision))
	if !ok {
		return nil, event.Errorf(event.CodeInvalid, "revision %d: is not within the history of run %s", o.revision, r.name())
	}
	last, err := latestRun(x.tx, r.id)
	if err != nil {
		return nil, err
	}
	follows, err := x.mayFollow(r, last, o.decisions)
	if err != nil {
		return nil, err
	}
	if !follows || o.retry != nil && (r.next != 0 || r.status == statusRunning) {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id", r.name())
	}
	if err := o.decisions.check(r); err != nil {
		return nil, err
	}
	if !o.drop {
		if end := uint64(r.history[len(r.history)-1].To); end != o.through {
			return nil, &event.Error{
				Code: event.CodeRevisionConflict, Message: "the run has gone on since its signals were collected",
				Stream: workflows.HistoryStream(string(r.id)), Expected: event.Expected(o.through), Actual: event.Revision(end),
			}
		}
		if o.signals, err = appendInboxSignals(x.tx, r, o.signals); err != nil {
			return nil, err
		}
	}
	next := &run{
		number: x.tx.Incarnation(), status: statusRunning, version: r.version, started: x.tx.Stamp(),
		id: r.id, typ: r.typ, correlation: r.correlation,
		parent: r.parent, seq: r.seq, history: history, events: events, pin: r.pin, marks: r.marks &^ (markFailing | markResolved | markCancelCarried | markDismissed | markOldChain),
	}
	if x.tx.Feature() >= feature.ReplayRules {
		if r.rules() == replayrules.EachInput {
			next.marks |= markRules1
		}
		if events == 1 {
			next.marks |= markUnbegun // it begins anew
		}
	}
	if o.repairs() {
		next.marks |= markRepaired
	}
	d, _, err := readDefinition(x.tx, r.typ)
	if err != nil {
		return nil, err
	}
	if len(d.queue.name) > 0 && r.status != statusRunning {
		next.marks |= markQueued
	}
	next.first = next.number
	if r.status == statusRunning {
		next.first = r.first
		extendChain(x.tx, next)
	}
	if err := x.tx.Pin(next.pin, numberKey(kindRun, next.number)); err != nil {
		return nil, err
	}
	if err := replaceChild(x.tx, r, next); err != nil {
		return nil, err
	}
	due, err := delayOf(x.tx, r)
	if err != nil {
		return nil, err
	}
	if r.status == statusRunning {
		end := stopped(statusTerminated, "the run was reset")
		end.reset = true
		if err := x.end(r, end); err != nil {
			return nil, err
		}
	}
	r.next, r.dirty = next.number, true
	if err := cmp.Or(copyBacklog(x.tx, r, next), passUnfinished(x.tx, r, next, o.retry != nil), x.supersede(last, false)); err != nil {
		return nil, err
	}
	if !o.drop {
		if err := moveUnread(x.tx, r, next); err != nil {
			return nil, err
		}
	}
	x.tx.Put(textKey(kindOlder, r.id, last), []byte{rowVersion})
	if last != r.number {
		x.tx.Note(noteLatest{last, false})
	}
	if err := passUpdates(x.tx, r, next, o.decisions); err != nil {
		return nil, err
	}
	if err := x.beginReset(r, next, &o); err != nil {
		return nil, err
	}
	return next, x.beginAt(next, max(due, notBefore))
}

// appendInboxSignals appends the signals that a run has not consumed.
func appendInboxSignals(tx *core.Tx, r *run, signals []signal) ([]signal, error) {
	_, hi := pairsOf(kindEntry, r.number)
	it := tx.Scan(pairKey(kindEntry, r.number, r.read+1), hi, false)
	defer it.Close()
	for it.Next() {
		e, err := parseEntry(it.Value())
		if err != nil {
			return nil, err
		}
		if string(e.kind) != workflows.KindSignal {
			continue
		}
		s, err := parseSignal(e.data)
		if err != nil {
			return nil, err
		}
		s.actor = e.actor
		signals = append(signals, s)
	}
	return signals, it.Err()
}

// parseSignal reads the data of an entry or event of a signal.
func parseSignal(data []byte) (signal, error) {
	name := member(data, "name")
	if name.kind != '"' {
		return signal{}, fmt.Errorf("%w: signal without a name", errRow)
	}
	return signal{name: []byte(name.text()), input: clone(member(data, "input").raw)}, nil
}

// beginReset makes the rows of a run that takes over from another.
func (x *execution) beginReset(r, next *run, o *resetOp) error {
	x.runs = append(x.runs, next)
	x.tx.Put(nameKey(kindID, r.id), pair(next.number, 0)[:8])
	d, err := readDetails(x.tx, r.number)
	if err != nil {
		return err
	}
	d.note, d.pausedBy = nil, ""
	if o.retry == nil || o.retry.flags&planCanceling == 0 {
		d.canceledBy = ""
	}
	if err := x.restoreAttributes(next, &d, o.attributes); err != nil {
		return err
	}
	if d.scheduled != 0 && next.first == next.number && x.tx.Feature() >= feature.RetryContinues {
		if err := x.tellResumed(next); err != nil {
			return err
		}
	}
	x.tx.Put(numberKey(kindDetails, next.number), d.append(nil))
	indexRun(x.tx, next, d.attributes)
	var data jsonwrite.Object
	data.Text("from", strconv.AppendUint(nil, r.number, 10)).Number("revision", o.revision).Text("reason", o.reason)
	if err := passKey(x.tx, r, next, o.retry != nil, &data); err != nil {
		return err
	}
	if len(o.failures) > 0 {
		data.JSON("failures", numberList(o.failures))
	}
	ended := make([]uint64, len(o.children))
	for i, child := range o.children {
		ended[i], _ = seqOf(child)
	}
	if len(ended) > 0 {
		data.JSON("children", numberList(ended))
	}
	if err := x.record(next, workflows.KindReset, entryTime(x.tx), data.Done()); err != nil {
		return err
	}
	if x.tx.Feature() >= feature.RunLineage {
		d.lineage = lineageAfterRepair(d.lineage, r, next, o)
		// This is a second write, because the state hash of released levels fixes the place of the first.
		x.tx.Put(numberKey(kindDetails, next.number), d.append(nil))
	}
	if err := x.recordMoved(next); err != nil {
		return err
	}
	for i := range o.signals {
		carryTo(x.tx, next, &o.signals[i])
	}
	for _, child := range o.children {
		deliver(x.tx, next, workflows.KindChildCompleted, clone(child))
	}
	keepSpawns(x.tx, next, o.spawns)
	if o.retry == nil {
		return nil
	}
	if err := x.calls.passCalls(r, next); err != nil {
		return err
	}
	return x.continueWork(next, o.retry)
}

// repairs reports whether only workers that know rules 3 can replay the run that takes over.
func (o *resetOp) repairs() bool {
	return len(o.failures) > 0 || len(o.children) > 0 || o.retry != nil && len(o.retry.entries) > 0
}

func numberList(list []uint64) []byte {
	b := []byte{'['}
	for i, n := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendUint(b, n, 10)
	}
	return append(b, ']')
}

// seqOf returns the number of the operation that an event of a history is about.
func seqOf(data []byte) (seq uint64, ok bool) {
	v := member(data, "seq")
	if v.kind != '0' {
		return 0, false
	}
	seq, err := strconv.ParseUint(string(v.raw), 10, 64)
	return seq, err == nil
}

// replaceChild makes a run that was reset its parent's child, in the place of the one
// before.
func replaceChild(tx *core.Tx, r, next *run) error {
	if r.parent == 0 {
		return nil
	}
	key := pairKey(kindChild, r.parent, r.seq)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	number, onClose, err := parsePair(row, "child of a run")
	if err != nil || number != r.number {
		return err
	}
	if r.status != statusRunning {
		// It ended after its parent, whose children are still to be closed: not this one,
		// which someone wants to run again.
		tx.Delete(key)
		return nil
	}
	tx.Put(key, pair(next.number, onClose))
	return nil
}

// cut returns the part of a history up to a revision, and its number of events.
func cut(history []workflows.Range, to event.Revision) (kept []workflows.Range, events uint64, ok bool) {
	for _, h := range history {
		if to < h.From {
			return nil, 0, false
		}
		if to <= h.To {
			h.To = to
			return append(kept, h), events + uint64(h.To-h.From) + 1, true
		}
		kept = append(kept, h)
		events += uint64(h.To-h.From) + 1
	}
	return nil, 0, false
}
