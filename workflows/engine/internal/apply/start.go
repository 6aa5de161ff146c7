package apply

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
)

// origin says where a run comes from.
type origin struct {
	parent *rows.Run // the run that starts the new run as its child
	seq    uint64    // the sequence number of the start in parent or sender
	before *rows.Run // the run that continues as the new run
	sender *rows.Run // the run that starts the new run as an independent run
	// The new run takes over the id of this ended child, which is from before the parent's retry or reset.
	replaces *rows.Run
	// scheduled is the time for which a schedule starts the run, or 0 if no schedule does.
	scheduled int64
	// In a continue-as-new, the new run inherits these values from the old run: its unread signals, a summary of
	// further signals that are already stored for the new run, and its search attributes.
	signals    []runop.Signal
	ahead      rows.Carry
	attributes map[string]attr.Value
	// anyVersion is true if the start names no workflow version.
	anyVersion bool
	// granted holds the caller's permissions, which are checked against the latest run with the same id.
	granted core.Granted
	// queued is true if the workflow has a queue. refused is the error if that queue accepts no more work.
	queued  bool
	refused error
	// accepted is true if the cluster has already acknowledged this start. Even a full queue must then accept the run.
	accepted bool
	// once is true if the start returns an ended run whose id may not be used again, instead of failing.
	once bool
	// needsLastingRun is true if the start must not use a run that is being canceled.
	needsLastingRun bool
}

// prefetchStart prefetches the two rows that a start looks up by the run's id. All other rows use the run's number.
func prefetchStart(p core.Prefetch, o runop.Start) {
	p.Row(rows.NameKey(rows.KindID, o.ID))
	p.Stream([]byte(run.HistoryStream(string(o.ID))))
}

// startOp executes the operation start_run.
func (x *execution) startOp(o runop.Start) ([]byte, error) {
	if err := x.startAfterFailure(&o); err != nil {
		return nil, err
	}
	from := origin{granted: x.tx.Granted(), once: startsOnce(x.tx, &o)}
	acceptsEndedRun := from.once && o.Reuse == runop.ReuseNever
	from.needsLastingRun = !acceptsEndedRun && x.tx.Feature() >= feature.LastingRuns
	r, byThis, err := x.start(o, from)
	if err != nil {
		return nil, err
	}
	if byThis && r.Marked(rows.MarkUnfinished) {
		return startedWithWarning(r.Number, true, failures.CompensatedWarning), nil
	}
	if !byThis && r.Status == rows.StatusRunning && x.tx.Feature() >= feature.KeepFailures && x.tx.Feature() < feature.LastingRuns {
		if warning := warningOfUse(&o, r); warning != "" {
			return startedWithWarning(r.Number, false, warning), nil
		}
	}
	return started(r.Number, byThis), nil
}

// workOps are the operations with which the effects of a handler or a step are committed.
var workOps = []uint32{ops.Settle, ops.AdvanceRun, ops.WriteTunnel, ops.CloseTunnel}

// startsOnce reports whether a start is an effect that only needs its run to exist. Unlike a client, a handler or
// step cannot catch a refusal, and would be retried in vain. A start with a signal needs an open run.
func startsOnce(tx *core.Tx, o *runop.Start) bool {
	return o.Conflict == runop.ConflictUse && o.Signal == nil && tx.Feature() >= feature.StartOnce &&
		slices.ContainsFunc(workOps, func(op uint32) bool { return tx.Beside(op) != nil })
}

// start starts a run, unless an existing run with the same id prevents that. byThis is true if this call has created
// the run. If it returns an *event.Error, nothing was changed.
func (x *execution) start(o runop.Start, from origin) (r *rows.Run, byThis bool, err error) {
	from.anyVersion = o.Version == 0
	d, err := definitions.ResolveVersion(x.tx, &o)
	if err != nil {
		return nil, false, err
	}
	values := from.attributes
	if values == nil {
		if values, err = d.ParseAttributes(o.Attributes, exactNumbers(x.tx)); err != nil {
			return nil, false, err
		}
	}
	from.queued = len(d.Queue.Name) > 0
	if from.queued && from.before == nil && !from.accepted {
		from.refused = x.permits.Refusal(d.Queue.Name, from.parent)
	}
	last, err := rows.LatestRun(x.tx, o.ID)
	if err != nil {
		return nil, false, err
	}
	if last != 0 && from.before == nil {
		other, err := x.runs.Run(last)
		if err != nil {
			return nil, false, err
		}
		if other != nil {
			use, err := x.resolveIDConflict(&o, from, other)
			if use || err != nil {
				return other, false, err
			}
		}
	}
	if from.refused != nil { // This check comes last, because a repeated start must learn that its run exists.
		return nil, false, from.refused
	}
	maps.DeleteFunc(values, func(_ string, v attr.Value) bool { return v == nil })
	r, err = x.newRun(&o, values, from, last)
	if err != nil {
		return nil, false, err
	}
	rows.IndexRun(x.tx, r, values)
	if o.Signal != nil {
		sender := x.tx.Actor()
		if from.accepted { // The signal was sent in an earlier commit, not by this commit's actor.
			sender = ""
		}
		err = deliverMail(x.tx, sender, r, run.KindSignal, runop.SignalData(o.Signal))
		unread.WatchFirstSignal(x.tx, r, &o)
	}
	if err == nil && last != 0 && !from.accepted {
		err = x.inheritUnread(last, r)
	}
	return r, true, err
}

// resolveIDConflict decides what a start does if an existing run (other) has the same id. It returns true if the caller
// gets the existing run, or an error if the start is refused. Otherwise a new run may start.
func (x *execution) resolveIDConflict(o *runop.Start, from origin, other *rows.Run) (use bool, err error) {
	if from.parent != nil {
		switch made, err := x.runs.madeBeforeReset(other, from.parent); {
		case err != nil:
			return false, err
		case made && other.Status == rows.StatusRunning && from.refused == nil:
			return false, x.end(other, stopped(rows.StatusTerminated, "its parent was reset, and starts it again"))
		case made, other == from.replaces:
			return false, nil
		}
		if err := x.terminateIfDue(other, from.parent); err != nil {
			return false, err
		}
	}
	if err := rights.MayMeet(o, from.granted, from.parent != nil, other); err != nil {
		return false, err
	}
	if other.Status != rows.StatusRunning {
		if o.Reuse == runop.ReuseNever || o.Reuse == runop.ReuseIfFailed && other.Status == rows.StatusCompleted {
			if from.once && string(other.Type) == string(o.Type) {
				return true, nil
			}
			return false, event.Errorf(event.CodeExists, "run %s has ended, %s, and its id is not to be used again", other.Name(), other.Status)
		}
		return false, nil
	}
	switch {
	case o.Conflict == runop.ConflictUse && o.SameWorkflow && string(other.Type) != string(o.Type):
		return false, event.Errorf(event.CodeExists,
			"run %s is under way, and belongs to another workflow than %s. All workflows share their run ids: give each workflow its own prefix", other.Name(), o.Type)
	case o.Conflict == runop.ConflictUse && (other.Is(rows.FlagCanceling) || other.Marked(rows.MarkOverdue)) && from.needsLastingRun && !o.PassSignal:
		// A start with pass_signal loses nothing, because its signal starts the next run.
		verb := "start"
		if from.sender != nil {
			verb = "spawn"
		}
		return false, event.Errorf(event.CodeExists, "run %s is being canceled: %s again when it has ended, or use another id", other.Name(), verb)
	case o.Conflict == runop.ConflictUse && from.parent == nil:
		if o.Signal != nil {
			err = sendSignal(x.tx, other, o.Signal, unread.StartToKeep(x.tx, o, other))
		}
		return true, err
	case o.Conflict == runop.ConflictTerminate && other != from.parent:
		if from.refused != nil {
			return false, nil
		}
		return false, x.end(other, stopped(rows.StatusTerminated, "another run of the id was started"))
	}
	return false, event.Errorf(event.CodeExists, "run %s is under way", other.Name())
}

// newRun makes the rows of a run, and the first event of its history.
func (x *execution) newRun(o *runop.Start, values map[string]attr.Value, from origin, last uint64) (*rows.Run, error) {
	number := from.ahead.Heir
	if number == 0 {
		number = x.tx.Incarnation()
	}
	r := &rows.Run{
		Number: number, Status: rows.StatusRunning, Version: o.Version, Started: x.tx.Stamp(),
		ID: rows.Clone(o.ID), Type: rows.Clone(o.Type), Correlation: rows.Clone(o.Correlation),
	}
	r.First = r.Number
	if err := giveKey(x.tx, r, o, from); err != nil {
		return nil, err
	}
	if x.tx.Feature() >= feature.WorkflowVersions {
		r.Marks |= rows.MarkUnbegun
		if from.anyVersion {
			r.Marks |= rows.MarkFree
		}
	}
	if from.queued || from.before != nil && from.before.Marked(rows.MarkQueued) {
		r.Marks |= rows.MarkQueued
	}
	x.runs.add(r)
	if last != 0 {
		if err := x.runs.supersede(last, o.Reuse == runop.ReuseIfFailed || from.replaces != nil); err != nil {
			return nil, err
		}
		x.tx.Put(rows.TextKey(rows.KindOlder, r.ID, last), []byte{rows.Version})
		x.tx.Note(note.Latest{Number: last, Is: false})
	}
	x.tx.Put(rows.NameKey(rows.KindID, r.ID), binary.BigEndian.AppendUint64(nil, r.Number))
	d := rows.Details{Timeout: o.Timeout, Attributes: values, Memo: o.Memo, Scheduled: from.scheduled, Priority: uint64(o.Priority)}
	if maker := cmp.Or(from.parent, from.before, from.sender); maker != nil && d.Priority == 0 {
		its, err := rows.ReadDetails(x.tx, maker.Number)
		if err != nil {
			return nil, err
		}
		d.Priority = its.Priority
	}
	var data jsonwrite.Object
	data.Text("type", r.Type).Number("version", uint64(r.Version)).JSON("input", o.Input)
	data.JSON("attributes", o.Attributes).JSON("memo", o.Memo)
	data.Text("seed", strconv.AppendUint(nil, seedOf(r), 10))
	if !r.Key.IsZero() {
		data.String("key", r.Key.String())
	}
	switch {
	case from.parent != nil:
		r.Parent, r.Seq = from.parent.Number, from.seq
		d.Parent, d.Root = []byte(from.parent.Name()), from.parent.Pin
		if x.tx.Feature() >= feature.Owners {
			parents, err := rows.ReadDetails(x.tx, from.parent.Number)
			if err != nil {
				return nil, err
			}
			d.SetAncestors(from.parent, &parents)
		}
	case from.before != nil:
		b := from.before
		r.First, r.Parent, r.Seq = b.First, b.Parent, b.Seq
		r.Last, r.Unreceived, r.UnreceivedBytes = from.ahead.Signals, from.ahead.Signals, from.ahead.Bytes
		before, err := rows.ReadDetails(x.tx, b.Number)
		if err != nil {
			return nil, err
		}
		d.Parent, d.Root, d.Scheduled = before.Parent, before.Root, before.Scheduled
		d.Lineage, d.Ancestors = before.Lineage, before.Ancestors
		data.Text("continues", strconv.AppendUint(nil, b.Number, 10))
		if len(from.signals) > 0 {
			data.JSON("signals", runop.SignalList(from.signals))
		}
	}
	data.Text("parent", d.Parent)
	if d.Priority != 0 {
		data.Number("priority", d.Priority)
	}
	if d.Scheduled != 0 {
		data.Text("scheduled_for", time.Unix(0, d.Scheduled).UTC().AppendFormat(nil, time.RFC3339Nano))
	}
	if err := recordWith(x.tx, r, run.KindStarted, rows.Now(x.tx), data.Done(), x.traceOf(o, from)); err != nil {
		return nil, err
	}
	if d.Timeout != 0 || len(d.Attributes) > 0 || d.Memo != nil || d.Parent != nil || d.Scheduled != 0 || d.Priority != 0 || d.Lineage.Original != 0 {
		x.tx.Put(rows.NumberKey(rows.KindDetails, r.Number), d.Append(nil))
	}
	if o.Delay > 0 {
		r.Set(rows.FlagDelayed, true)
		x.timers.SetOwn(r, o.Delay, runtimers.Delay)
		return r, nil
	}
	return r, x.begin(r)
}

// begin makes a run available to workers. If the workflow has a queue, the run first waits there.
func (x *execution) begin(r *rows.Run) error {
	if r == nil {
		return rows.ErrCorrupt
	}
	if r.Is(rows.FlagDelayed) {
		x.timers.OwnFired(r)
	}
	r.Dirty = true
	if r.Marked(rows.MarkQueued) {
		return x.permits.BeginQueued(r)
	}
	return x.Proceed(r)
}

// Proceed makes a run available to workers, and starts its timeout.
func (x *execution) Proceed(r *rows.Run) error {
	r.Dirty = true
	r.Set(rows.FlagDelayed, false)
	r.Set(rows.FlagBusy, true)
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err == nil && d.Timeout > 0 {
		x.timers.SetOwn(r, d.Timeout, runtimers.Timeout)
	}
	return err
}

// mix combines two numbers into a random seed. It uses the final mixing step of the splitmix64 generator.
func mix(a, b uint64) uint64 {
	x := a ^ b*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// traceOf returns the encoded trace attributes for the first event of a new run, or nil if there is no valid trace. If
// another run starts the new run, the default is the trace context that the other run's worker has sent.
func (x *execution) traceOf(o *runop.Start, from origin) []byte {
	t := o.Trace
	if !t.Given() && cmp.Or(from.parent, from.before, from.sender) != nil {
		t = x.trace
	}
	if !t.Given() {
		return nil
	}
	return spans.AppendAttributes(nil, spans.Parse(string(t.Parent), string(t.State)))
}
