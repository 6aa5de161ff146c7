package engine

import (
	"cmp"
	"encoding/binary"
	"maps"
	"strconv"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// origin says where a run comes from.
type origin struct {
	parent *run   // that starts it as a child
	seq    uint64 // of the parent's or the sender's call
	before *run   // that it continues
	sender *run   // that starts it, but not as a child
	// replaces is the ended child of an earlier run whose id it takes.
	replaces *run
	// scheduled is the time for which a schedule starts it; 0: none does.
	scheduled int64
	// signals were not read by the run that it continues, attributes are those that it had,
	// ahead are the signals in its inbox already.
	signals    []signal
	ahead      carry
	attributes map[string]value
	// anyVersion says that nobody asked for one.
	anyVersion bool
	// granted are the rights of whoever starts it, to the last run of its id.
	granted core.Granted
	// queued says that its workflow has a queue, and refused why that takes no more work.
	queued  bool
	refused error
	// accepted says that the start was acknowledged earlier, so that a full queue must take it.
	accepted bool
}

// prefetchStart names the two rows of a run that lie by its id. The others lie by its number.
func prefetchStart(p core.Prefetch, o startOp) {
	p.Row(nameKey(kindID, o.id))
	p.Stream([]byte(workflows.HistoryStream(string(o.id))))
}

// startOp executes start_run.
func (x *execution) startOp(o startOp) ([]byte, error) {
	if err := x.startAfterFailure(&o); err != nil {
		return nil, err
	}
	r, byThis, err := x.start(o, origin{granted: x.tx.Granted()})
	if err != nil {
		return nil, err
	}
	if byThis && r.marked(markUnfinished) {
		return startedWithWarning(r.number, compensatedWarning), nil
	}
	return started(r.number, byThis), nil
}

// start starts a run, unless one of its id stands against it. An *event.Error says that
// nothing was changed.
func (x *execution) start(o startOp, from origin) (r *run, byThis bool, err error) {
	from.anyVersion = o.version == 0
	d, err := resolveVersion(x.tx, &o)
	if err != nil {
		return nil, false, err
	}
	values := from.attributes
	if values == nil {
		if values, err = d.parseAttributes(o.attributes, exactNumbers(x.tx)); err != nil {
			return nil, false, err
		}
	}
	from.queued = len(d.queue.name) > 0
	if from.queued && from.before == nil && !from.accepted {
		from.refused = x.permits.refusal(d.queue.name, from.parent)
	}
	last, err := latestRun(x.tx, o.id)
	if err != nil {
		return nil, false, err
	}
	if last != 0 && from.before == nil {
		other, err := x.Run(last)
		if err != nil {
			return nil, false, err
		}
		if other != nil {
			use, err := x.meet(&o, from, other)
			if use || err != nil {
				return other, false, err
			}
		}
	}
	if from.refused != nil { // only now: a repeated start must learn that its run exists
		return nil, false, from.refused
	}
	maps.DeleteFunc(values, func(_ string, v value) bool { return v == nil })
	r, err = x.newRun(&o, values, from, last)
	if err != nil {
		return nil, false, err
	}
	indexRun(x.tx, r, values)
	if o.signal != nil {
		sender := x.tx.Actor()
		if from.accepted { // in an earlier commit
			sender = ""
		}
		err = deliverMail(x.tx, sender, r, workflows.KindSignal, signalData(o.signal))
		watchFirstSignal(x.tx, r, &o)
	}
	return r, true, err
}

// resolveVersion gives a start the version that it asks for.
func resolveVersion(tx *core.Tx, o *startOp) (definition, error) {
	d, found, err := readDefinition(tx, o.typ)
	switch {
	case err != nil:
		return d, err
	case !found:
		return d, unknownWorkflow(o.typ)
	case o.version > d.version:
		return d, unknownVersion(o.typ, o.version, d.version)
	case o.version == 0:
		n, err := readNewRuns(tx, o.typ)
		o.version = n.version(d.version)
		return d, err
	}
	return d, nil
}

func unknownWorkflow(typ []byte) *event.Error {
	return event.Errorf(event.CodeNotFound, "there is no workflow %s: no worker has ever defined it", typ)
}

func unknownVersion(typ []byte, version, highest uint32) *event.Error {
	return event.Errorf(event.CodeNotFound, "workflow %s has no version %d: the highest is %d", typ, version, highest)
}

// meet decides about the last run of a start's id: use it, or an error, or neither: then nothing
// stands against the start.
func (x *execution) meet(o *startOp, from origin, other *run) (use bool, err error) {
	if from.parent != nil {
		switch made, err := x.madeBeforeReset(other, from.parent); {
		case err != nil:
			return false, err
		case made && other.status == statusRunning && from.refused == nil:
			return false, x.end(other, stopped(statusTerminated, "its parent was reset, and starts it again"))
		case made, other == from.replaces:
			return false, nil
		}
	}
	if err := mayMeet(o, from.granted, from.parent != nil, other); err != nil {
		return false, err
	}
	if other.status != statusRunning {
		if o.reuse == reuseNever || o.reuse == reuseIfFailed && other.status == statusCompleted {
			return false, event.Errorf(event.CodeExists, "run %s has ended, %s, and its id is not to be used again", other.name(), other.status)
		}
		return false, nil
	}
	switch {
	case o.conflict == conflictUse && from.parent == nil:
		if o.signal != nil {
			err = sendSignal(x.tx, other, o.signal, o.keptFor(other))
		}
		return true, err
	case o.conflict == conflictTerminate && other != from.parent:
		if from.refused != nil {
			return false, nil
		}
		return false, x.end(other, stopped(statusTerminated, "another run of the id was started"))
	}
	return false, event.Errorf(event.CodeExists, "run %s is under way", other.name())
}

// newRun makes the rows of a run, and the first event of its history.
func (x *execution) newRun(o *startOp, values map[string]value, from origin, last uint64) (*run, error) {
	number := from.ahead.heir
	if number == 0 {
		number = x.tx.Incarnation()
	}
	r := &run{
		number: number, status: statusRunning, version: o.version, started: x.tx.Stamp(),
		id: clone(o.id), typ: clone(o.typ), correlation: clone(o.correlation),
	}
	r.first = r.number
	if err := giveKey(x.tx, r, o, from); err != nil {
		return nil, err
	}
	if x.tx.Feature() >= feature.WorkflowVersions {
		r.marks |= markUnbegun
		if from.anyVersion {
			r.marks |= markFree
		}
	}
	if from.queued || from.before != nil && from.before.marked(markQueued) {
		r.marks |= markQueued
	}
	x.runs = append(x.runs, r)
	if last != 0 {
		if err := x.supersede(last, o.reuse == reuseIfFailed || from.replaces != nil); err != nil {
			return nil, err
		}
		x.tx.Put(textKey(kindOlder, r.id, last), []byte{rowVersion})
		x.tx.Note(noteLatest{last, false})
	}
	x.tx.Put(nameKey(kindID, r.id), binary.BigEndian.AppendUint64(nil, r.number))
	d := details{timeout: o.timeout, attributes: values, memo: o.memo, scheduled: from.scheduled, priority: uint64(o.priority)}
	if maker := cmp.Or(from.parent, from.before, from.sender); maker != nil && d.priority == 0 {
		its, err := readDetails(x.tx, maker.number)
		if err != nil {
			return nil, err
		}
		d.priority = its.priority
	}
	var data jsonwrite.Object
	data.Text("type", r.typ).Number("version", uint64(r.version)).JSON("input", o.input)
	data.JSON("attributes", o.attributes).JSON("memo", o.memo)
	data.Text("seed", strconv.AppendUint(nil, seedOf(r), 10))
	if !r.key.IsZero() {
		data.String("key", r.key.String())
	}
	switch {
	case from.parent != nil:
		r.parent, r.seq = from.parent.number, from.seq
		d.parent, d.root = []byte(from.parent.name()), from.parent.pin
	case from.before != nil:
		b := from.before
		r.first, r.parent, r.seq = b.first, b.parent, b.seq
		r.last, r.unreceived, r.unreceivedBytes = from.ahead.signals, from.ahead.signals, from.ahead.bytes
		before, err := readDetails(x.tx, b.number)
		if err != nil {
			return nil, err
		}
		d.parent, d.root, d.scheduled = before.parent, before.root, before.scheduled
		d.lineage = before.lineage
		data.Text("continues", strconv.AppendUint(nil, b.number, 10))
		if len(from.signals) > 0 {
			data.JSON("signals", signalList(from.signals))
		}
	}
	data.Text("parent", d.parent)
	if d.priority != 0 {
		data.Number("priority", d.priority)
	}
	if d.scheduled != 0 {
		data.Text("scheduled_for", time.Unix(0, d.scheduled).UTC().AppendFormat(nil, time.RFC3339Nano))
	}
	if err := x.recordWith(r, workflows.KindStarted, entryTime(x.tx), data.Done(), x.traceOf(o, from)); err != nil {
		return nil, err
	}
	if d.timeout != 0 || len(d.attributes) > 0 || d.memo != nil || d.parent != nil || d.scheduled != 0 || d.priority != 0 || d.lineage.Original != 0 {
		x.tx.Put(numberKey(kindDetails, r.number), d.append(nil))
	}
	if o.delay > 0 {
		r.set(flagDelayed, true)
		x.timers.setOwnTimer(r, o.delay, timerDelay)
		return r, nil
	}
	return r, x.begin(r)
}

// begin lets workers have a run, once it has the permit that it needs.
func (x *execution) begin(r *run) error {
	if r == nil {
		return errRow
	}
	if r.is(flagDelayed) {
		x.timers.ownTimerFired(r)
	}
	r.dirty = true
	if r.marked(markQueued) {
		return x.permits.beginQueued(r)
	}
	return x.Proceed(r)
}

// Proceed lets workers have a run.
func (x *execution) Proceed(r *run) error {
	r.dirty = true
	r.set(flagDelayed, false)
	r.set(flagBusy, true)
	d, err := readDetails(x.tx, r.number)
	if err == nil && d.timeout > 0 {
		x.timers.setOwnTimer(r, d.timeout, timerTimeout)
	}
	return err
}

// later adds a duration to a time, and returns the highest time if the sum is beyond it.
func later(t, d int64) int64 {
	if sum := t + d; sum >= t {
		return sum
	}
	return 1<<63 - 1
}

func signalList(list []signal) []byte {
	b := []byte{'['}
	for i := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, signalData(&list[i])...)
	}
	return append(b, ']')
}

// mix makes a seed of two numbers (the finalizer of splitmix64).
func mix(a, b uint64) uint64 {
	x := a ^ b*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func clone(b []byte) []byte { return append([]byte(nil), b...) }
