package machine

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// recorder collects the history records of the operations that the workflow's code asks for. In a replay, it compares
// them with the history instead.
type recorder struct {
	out      []run.Record   // the records that the worker must commit
	fed      int            // out[:fed] ends with the record of the last input
	events   int            // length of the history, including uncommitted events
	versions map[string]int // the results of Version

	// The parts of the machine that it uses.
	call    *call
	calls   *callLog
	clock   *clock
	co      *coroutines
	ops     *opTable
	outcome *outcome
	replay  *replay
	rules   *rules
}

// emit adds a record for an operation to rec.out, and returns 0. In a replay, it compares the record with the
// history instead, and returns the recorded revision.
func (rec *recorder) emit(kind string, data []byte, do run.Command) event.Revision {
	rec.co.leaveIfAbandoned()
	if rec.outcome.halt != nil {
		return 0
	}
	rec.events++
	if rec.replay.expects() {
		return rec.matchRecorded(kind, data)
	}
	rec.out = append(rec.out, run.Record{Kind: kind, Time: rec.clock.stamp(), Data: data, Do: do})
	return 0
}

func (rec *recorder) emitSeq(kind string, seq uint64, do run.Command) {
	rec.emit(kind, run.AppendSeq(nil, seq), do)
}

// emitOpen records the start of an operation with recorder.emit. It keeps the record, so that a reset can repeat it.
func (rec *recorder) emitOpen(o *Op, kind string, data []byte, do run.Command) {
	if rec.calls.hold(o) {
		o.opened = asked{kind: kind, data: data, do: do}
		return
	}
	if rec.calls.reuseResult(o) {
		return
	}
	rec.replay.compareWait(o, kind, data)
	o.opened = asked{kind, data, do, rec.emit(kind, data, rec.calls.withIDs(o, do))}
}

// matchRecorded compares a record from the workflow's code with the next record in the history, and returns
// that record's revision. If they differ, it stops the code with a Divergence.
func (rec *recorder) matchRecorded(kind string, data []byte) event.Revision {
	r := rec.replay
	if len(r.expected) == 0 {
		rec.outcome.diverge(r.more, kind, data)
		return 0
	}
	next := r.expected[0]
	same := next.kind == kind
	if same && kind != run.KindAttributesSet && !bytes.Equal(next.data, data) {
		was, is := identityOf(next.data), identityOf(data)
		same = was == is || was.Seq == is.Seq && was.Attempt == is.Attempt && rec.calls.isSameWork(rec.ops.open[is.Seq], next.revision)
	}
	if !same {
		rec.outcome.diverge(next, kind, data)
		return 0
	}
	r.expected = r.expected[1:]
	r.matched = rec.ops.last
	return next.revision
}

// hasPassed reports whether the run has been beyond the place that its code has reached, although the replay expects
// no further record. Either the history records a later call, such as a step, or it shows that the code has run with
// these inputs until it waited.
func (rec *recorder) hasPassed() bool {
	return rec.ops.last < rec.calls.ids.highest || rec.call.replays != 0 && rec.replay.rests && rec.rules.version() >= replayrules.Defaults07
}

// take removes the history records for the next commit from rec.out. It returns all inputs, and as many other records
// as fit beside a step's effects. It also reports whether records are left.
//
// The limit on the number of records (most) must be large enough for all inputs.
func (rec *recorder) take(most int, effects *managers.Effects) (records []run.Record, more bool) {
	out, bytes := rec.out, run.EffectsSize(effects)
	if rec.outcome.halt != nil {
		out = out[:rec.outcome.halt.kept]
	}
	n := 0
	for ; n < min(len(out), most) && (n < rec.fed || n < maxAdvanceRecords && bytes < maxAdvanceBytes); n++ {
		// Signals and run starts from the workflow's code must not overtake the signals and starts in a step's
		// effects. A commit executes the step's effects last, so the code's command waits for the next commit.
		if _, sends := out[n].Do.(run.Send); sends && n >= rec.fed && len(effects.Runs) > 0 {
			break
		}
		bytes += out[n].Size()
	}
	rec.fed = 0
	if n < len(out) {
		rec.out = slices.Clone(out[n:])
	} else {
		rec.out = nil
	}
	if rec.outcome.halt != nil {
		rec.outcome.halt.kept = len(rec.out)
	}
	return out[:n:n], len(rec.out) > 0
}

// Version implements workflows.Version.
func Version(ctx Context, change string, lowest, highest int) int {
	m := ctx.s.m
	m.enterChanging()
	version := m.recorder.version(change, lowest, highest)
	m.recorder.checkVersion(change, version, lowest, highest)
	return version
}

// checkVersion stops the workflow's code, which pauses the run, if the code has no branch for the run's
// version of a change.
func (rec *recorder) checkVersion(change string, version, lowest, highest int) {
	if version < lowest || version > highest {
		d := &run.Divergence{Revision: rec.replay.seen, Recorded: fmt.Sprintf("version %d of change %q", version, change),
			Asked: fmt.Sprintf("versions %d to %d", lowest, highest)}
		rec.outcome.fail(&Fault{reason: reasonDivergence, details: d, err: d})
	}
}

// version implements Version. This package also uses it for changes of its own behaviour, whose names begin with
// "edri.".
func (rec *recorder) version(change string, lowest, highest int) int {
	version, known := rec.versions[change]
	if !known {
		version = rec.mark(change, lowest, highest)
		if rec.versions == nil {
			rec.versions = make(map[string]int)
		}
		rec.versions[change] = version
	}
	return version
}

// adopts reports whether the run uses the new behaviour for a change in this package. It may record that choice in the
// history, as Version does. So call it only at a point where the old and the new behaviour differ.
func (rec *recorder) adopts(change string) bool {
	// A run with such rules keeps the old behavior, and records no version.
	if rec.rules.assigned < replayrules.Adopts && !rec.replay.expects() {
		return rec.versions[change] == 1
	}
	return rec.version(change, 0, 1) == 1
}

func (rec *recorder) mark(change string, lowest, highest int) int {
	r := rec.replay
	if r.expects() || rec.hasPassed() {
		if len(r.expected) == 0 || r.expected[0].kind != run.KindVersionMarked {
			return lowest
		}
		var was run.VersionRecord
		if jsonvalue.Decode(r.expected[0].data, &was) != nil || was.Change != change {
			return lowest
		}
		rec.events++
		r.expected = r.expected[1:]
		return was.Version
	}
	rec.emit(run.KindVersionMarked, run.MustMarshal(run.VersionRecord{Change: change, Version: highest}), nil)
	return highest
}

// Upsert implements workflows.Upsert.
func Upsert(ctx Context, attributes map[string]any) {
	m := ctx.s.m
	m.enterChanging()
	data, err := run.Encode("attributes", attributes)
	m.co.leaveIfAbandoned()
	if err == nil && !m.replay.expects() { // skip the check in a replay: older runs may have invalid strings
		err = run.CheckAttributes(attributes)
	}
	if err != nil {
		panic(err) // searches would miss the run, and callers would ignore a returned error
	}
	m.recorder.emit(run.KindAttributesSet, data, run.SetAttributes{Attributes: attributes})
}
