package engine

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
)

// reset executes reset_run: another run of the id takes over the beginning of a run's
// history, and goes on from there. The code asks again for the operations that it waited for at
// that point.
func (w *work) reset(o resetOp) ([]byte, error) {
	next, err := w.replace(o, 0)
	if err != nil {
		return nil, err
	}
	return started(next.number, true), nil
}

// replace executes a reset or a retry, and returns the new run. That begins no earlier than notBefore.
func (w *work) replace(o resetOp, notBefore int64) (*run, error) {
	r, err := w.find(o.target)
	if err != nil {
		return nil, err
	}
	history, events, ok := cut(r.history, event.Revision(o.revision))
	if !ok {
		return nil, event.Errorf(event.CodeInvalid, "revision %d: is not within the history of run %s", o.revision, r.name())
	}
	last, err := w.latest(r.id)
	if err != nil {
		return nil, err
	}
	follows, err := w.mayFollow(r, last, o.decisions)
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
		if o.signals, err = w.unreadSignals(r, o.signals); err != nil {
			return nil, err
		}
	}
	next := &run{
		number: w.tx.Incarnation(), status: statusRunning, version: r.version, started: w.tx.Stamp(),
		id: r.id, typ: r.typ, correlation: r.correlation,
		parent: r.parent, seq: r.seq, history: history, events: events, pin: r.pin, marks: r.marks &^ (markFailing | markResolved | markCancelCarried | markDismissed | markOldChain),
	}
	if w.tx.Feature() >= feature.ReplayRules {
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
	d, _, err := w.definition(r.typ)
	if err != nil {
		return nil, err
	}
	if len(d.queue.name) > 0 && r.status != statusRunning {
		next.marks |= markQueued
	}
	next.first = next.number
	if r.status == statusRunning {
		next.first = r.first
		w.extendChain(next)
	}
	if err := w.tx.Pin(next.pin, numberKey(kindRun, next.number)); err != nil {
		return nil, err
	}
	if err := w.replaceChild(r, next); err != nil {
		return nil, err
	}
	due, err := w.delayOf(r)
	if err != nil {
		return nil, err
	}
	if r.status == statusRunning {
		end := stopped(statusTerminated, "the run was reset")
		end.reset = true
		if err := w.end(r, end); err != nil {
			return nil, err
		}
	}
	r.next, r.dirty = next.number, true
	if err := first(w.copyBacklog(r, next), w.passUnfinished(r, next, o.retry != nil), w.supersede(last, false)); err != nil {
		return nil, err
	}
	if !o.drop {
		if err := w.moveUnread(r, next); err != nil {
			return nil, err
		}
	}
	w.tx.Put(textKey(kindOlder, r.id, last), []byte{rowVersion})
	if last != r.number {
		w.tx.Note(noteLatest{last, false})
	}
	if err := w.passUpdates(r, next, o.decisions); err != nil {
		return nil, err
	}
	if err := w.beginReset(r, next, &o); err != nil {
		return nil, err
	}
	return next, w.beginAt(next, max(due, notBefore))
}

// unreadSignals appends the signals that a run has not consumed.
func (w *work) unreadSignals(r *run, signals []signal) ([]signal, error) {
	_, hi := pairsOf(kindEntry, r.number)
	it := w.tx.Scan(pairKey(kindEntry, r.number, r.read+1), hi, false)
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
func (w *work) beginReset(r, next *run, o *resetOp) error {
	w.runs = append(w.runs, next)
	w.tx.Put(nameKey(kindID, r.id), pair(next.number, 0)[:8])
	d, err := w.details(r.number)
	if err != nil {
		return err
	}
	d.note, d.pausedBy = nil, ""
	if o.retry == nil || o.retry.flags&planCanceling == 0 {
		d.canceledBy = ""
	}
	if err := w.restoreAttributes(next, &d, o.attributes); err != nil {
		return err
	}
	if d.scheduled != 0 && next.first == next.number && w.tx.Feature() >= feature.RetryContinues {
		if err := w.tellResumed(next); err != nil {
			return err
		}
	}
	w.tx.Put(numberKey(kindDetails, next.number), d.append(nil))
	w.index(next, d.attributes)
	var data jsonwrite.Object
	data.Text("from", strconv.AppendUint(nil, r.number, 10)).Number("revision", o.revision).Text("reason", o.reason)
	if err := w.passKey(r, next, o.retry != nil, &data); err != nil {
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
	if err := first(w.record(next, workflows.KindReset, w.now(), data.Done()), w.recordMoved(next)); err != nil {
		return err
	}
	for i := range o.signals {
		w.carryTo(next, &o.signals[i])
	}
	for _, child := range o.children {
		w.deliver(next, workflows.KindChildCompleted, clone(child))
	}
	w.keepSpawns(next, o.spawns)
	if o.retry == nil {
		return nil
	}
	if err := w.passCalls(r, next); err != nil {
		return err
	}
	return w.continueWork(next, o.retry)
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
func (w *work) replaceChild(r, next *run) error {
	if r.parent == 0 {
		return nil
	}
	key := pairKey(kindChild, r.parent, r.seq)
	row, err := w.tx.Get(key)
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
		w.tx.Delete(key)
		return nil
	}
	w.tx.Put(key, pair(next.number, onClose))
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

// ResetInfo has the facts about a run that its reset must name.
type ResetInfo struct {
	Number  uint64
	Through event.Revision // where its history ends
	// Signals are those that are in the history after a revision, also as unhandled; none, if
	// they are to be dropped.
	Signals []workflows.Signal
	// Children are the ends of children that completed although the run was canceled, where it is
	// reset to right before that: they are not started again.
	Children []string
}

// maxResetBytes is about the room of a commit: that of a reset has the signals after the
// revision. Those that the run has not consumed are not in it.
const maxResetBytes = 4<<20 - 128<<10

// ResetInfoOf collects the ResetInfo for a reset of a run to a revision: number 0 is the last of
// the id. Where the signals are more than a reset can take it is too_large. A revision beyond
// the history is invalid, and one at which the code has ended: it has nothing to go on with.
func ResetInfoOf(v *core.View, id string, number uint64, revision event.Revision, drop bool) (ResetInfo, error) {
	r, err := findRun(v, target{[]byte(id), number})
	if err != nil {
		return ResetInfo{}, err
	}
	info := ResetInfo{Number: r.number, Through: r.history[len(r.history)-1].To}
	if revision > info.Through {
		return ResetInfo{}, event.Errorf(event.CodeInvalid, "revision %d: the history of run %s ends at %d", revision, r.name(), info.Through)
	}
	size := 0
	children := map[uint64]bool{} // that the code had asked for by then
	isFirst, beforeCancel := v.Feature >= feature.RepairRuns, false
	err = eachEvent(v, r, func(at event.Revision, e *event.Event) error {
		kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
		if at <= revision {
			if r.status != statusRunning && ends[kind] {
				return event.Errorf(event.CodeInvalid, "revision %d: run %s had ended by then, at %d", revision, r.name(), at)
			}
			if kind == workflows.KindChildStarted {
				seq, _ := seqOf(e.Data)
				children[seq] = true
			}
			return nil
		}
		beforeCancel = beforeCancel || isFirst && kind == workflows.KindCancelRequested
		isFirst = false
		if seq, _ := seqOf(e.Data); beforeCancel && kind == workflows.KindChildCompleted && children[seq] {
			info.Children = append(info.Children, string(e.Data))
			size += len(e.Data)
			if size > maxResetBytes {
				return event.TooLarge(fmt.Sprintf("results of children of run %s after revision %d in bytes", r.name(), revision), int64(size), maxResetBytes)
			}
			return nil
		}
		if drop {
			return nil
		}
		s, ok, err := signalIn(e)
		if err != nil || !ok {
			return err
		}
		info.Signals = append(info.Signals, s)
		switch size += len(s.Name) + len(s.Input); {
		case size > maxResetBytes:
			return event.TooLarge(fmt.Sprintf("signals of run %s after revision %d in bytes", r.name(), revision), int64(size), maxResetBytes)
		case len(info.Signals) > maxUnreceived:
			return event.TooLarge(fmt.Sprintf("number of signals of run %s after revision %d", r.name(), revision), int64(len(info.Signals)), maxUnreceived)
		}
		return nil
	})
	if err != nil {
		return ResetInfo{}, err
	}
	return info, nil
}

// eachEvent calls f with the events of a run's history.
func eachEvent(v *core.View, r *run, f func(event.Revision, *event.Event) error) error {
	return eachRecord(v, r, func(at *log.Record, e *event.Event) error { return f(at.Revision, e) })
}

// eachRecord is eachEvent with the place of each event in the journal.
func eachRecord(v *core.View, r *run, f func(*log.Record, *event.Event) error) error {
	records := v.Journal().Read(log.Query{Stream: workflows.HistoryStream(string(r.id)), From: r.pin})
	defer records.Close()
	for rest := r.history; len(rest) > 0 && records.Next(); {
		got := records.Record()
		for len(rest) > 0 && got.Revision > rest[0].To {
			rest = rest[1:]
		}
		if len(rest) == 0 || got.Revision < rest[0].From {
			continue
		}
		e, err := event.DecodeEvent(got.Event)
		if err != nil {
			return err
		}
		if err := f(&got, &e); err != nil {
			return err
		}
	}
	return records.Err()
}

// ends are the kinds of the last that a workflow's code asks for.
var ends = map[string]bool{
	workflows.KindCompleted: true, workflows.KindFailed: true, workflows.KindCanceled: true, workflows.KindContinued: true,
}

// signalIn returns the signal that an event of a history is about.
func signalIn(e *event.Event) (workflows.Signal, bool, error) {
	data := e.Data
	switch e.Type {
	case workflows.HistoryPrefix + workflows.KindSignal:
	case workflows.HistoryPrefix + workflows.KindUnhandled:
		kind := member(data, "kind")
		if kind.kind != '"' || kind.text() != workflows.KindSignal {
			return workflows.Signal{}, false, nil
		}
		data = member(data, "data").raw
	default:
		return workflows.Signal{}, false, nil
	}
	s, err := parseSignal(data)
	return workflows.Signal{Name: string(s.name), Input: s.input}, err == nil, err
}
