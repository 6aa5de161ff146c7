package repair

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Sorts of operations, as they appear in messages.
const (
	sortStep    = "step"
	sortTimer   = "timer"
	sortRequest = "request"
	sortWait    = "wait"
	sortChild   = "child"
	sortSignal  = "signal"
	sortSpawn   = "spawned run"
	sortDelayed = "delayed event"
)

// openings maps each kind of history event that begins an operation to the sort of that operation.
var openings = map[string]string{
	run.KindStepStarted: sortStep, run.KindPermitAsked: sortStep, run.KindTimerSet: sortTimer,
	run.KindRequestSent: sortRequest, run.KindEventAwaited: sortWait, run.KindChildStarted: sortChild,
	run.KindRunStarted: sortSpawn, run.KindSignalSent: sortSignal, run.KindEventDelayed: sortDelayed,
}

// outcomes are the kinds of events that end an operation or an attempt.
var outcomes = map[string]bool{
	run.KindStepCompleted: true, run.KindStepFailed: true, run.KindStepResolved: true,
	run.KindPermitRefused: true, run.KindTimerFired: true, run.KindResponse: true,
	run.KindRequestExpired: true, run.KindEvent: true, run.KindChildCompleted: true,
	run.KindChildFailed: true, run.KindSendCompleted: true, run.KindSendFailed: true,
}

// operation is the state of one step, timer, request, wait, child or send, according to the history.
type operation struct {
	seq        uint64
	sort, name string
	// These fields describe the history event that began the operation. The position is 0 if an earlier reset requires
	// the operation to start again. A retry leaves the fields unchanged.
	data     []byte
	position event.Position
	time     time.Time

	closed   bool   // the operation ended in the part of the history that is kept
	settled  bool   // the operation ended in the part that is discarded
	failed   bool   // the operation has a failure that the retry discards
	err      string // the error type of that failure
	once     bool   // the step runs at most once
	running  bool   // the attempt of an at-most-once step has begun
	unknown  bool   // that attempt may have taken effect
	canceled bool   // the child was canceled in the kept part of the history
	givenUp  bool   // the child was canceled in the discarded part

	beganKept    bool // the operation began in the part of the history that is kept
	succeeded    bool
	losesSuccess bool           // the kept part of the history ends with its failure, but it succeeded in the discarded part
	closedAt     event.Revision // the outcome that has closed the operation
	revived      bool           // that outcome is a failure, which a repair in the discarded part has discarded
	askedAgain   bool           // a kept retry makes the code ask for it again, and no kept event shows that yet
	answered     bool           // its outcome was recorded before the code had asked again
	refused      bool           // a child that could not be started
	cancelAt     event.Position // where the code first asked a child to end
	run          uint64         // the number of the independent run that the operation started
}

func (o *operation) String() string { return o.sort + " " + o.name }

// takesEffect reports whether the operation may change something outside its run.
func (o *operation) takesEffect() bool { return o.sort != sortTimer && o.sort != sortWait }

// openWork reads a history, and finds the state of its steps and other operations at the cut. The cut is the last
// history event that a retry or reset keeps.
type openWork struct {
	cut       event.Revision
	forgotten map[event.Revision]bool
	ops       map[uint64]*operation
	stored    storedIDs
	later     []rows.Entry // the results, updates and cancel request in the discarded part of the history
	canceling bool
	continues uint64 // the number of this run's predecessor in a continue-as-new, or 0
	// Both maps hold the values of search attributes at the last event that is kept. The first map has all attributes.
	// The second has only the attributes that were set again later.
	attributes, changed map[string][]byte
}

func readOpenWork(v *core.View, r *rows.Run, cut event.Revision, forgotten map[event.Revision]bool) (*openWork, error) {
	w := &openWork{cut: cut, forgotten: forgotten, ops: map[uint64]*operation{}, attributes: map[string][]byte{}, changed: map[string][]byte{}}
	return w, history.EachRecord(v, r, func(at *log.Record, e *event.Event) error {
		w.add(at, strings.TrimPrefix(e.Type, run.HistoryPrefix), e.Data)
		w.stored.add(e)
		return nil
	})
}

func (w *openWork) sorted() []*operation {
	return slices.SortedFunc(maps.Values(w.ops), func(a, b *operation) int { return cmp.Compare(a.seq, b.seq) })
}

// open returns, in order, the operations that are unfinished in the part of the history that a retry or reset keeps.
func (w *openWork) open() []*operation {
	return slices.DeleteFunc(w.sorted(), func(o *operation) bool { return o.closed })
}

// forgets reports whether the retry discards a child's failure with this type of error.
func (w *openWork) forgets(errorType string) bool {
	for _, o := range w.ops {
		if o.sort == sortChild && o.failed && o.err == errorType {
			return true
		}
	}
	return false
}

func (w *openWork) add(at *log.Record, kind string, data []byte) {
	kept := at.Revision <= w.cut
	switch kind {
	case run.KindStarted:
		w.setAttributes(jsonread.Member(data, "attributes").Raw, true)
		w.continues, _ = strconv.ParseUint(jsonread.TextIn(data, "continues"), 10, 64) // 0 if absent
	case run.KindAttributesSet:
		w.setAttributes(data, kept)
	case run.KindUnhandled:
		if kind := jsonread.TextIn(data, "kind"); outcomes[kind] {
			w.addOutcome(at, kind, jsonread.Member(data, "data").Raw)
		}
	case run.KindReset:
		switch {
		case !kept:
			w.revive(history.ReadRecord(data).Failures)
		case jsonread.Member(data, "retry").Kind != 0:
			for _, o := range w.ops {
				if o.sort != sortStep && !o.closed {
					o.askedAgain, o.answered = true, false
				}
			}
		default:
			for _, o := range w.ops {
				o.answered = o.answered && o.closed
				if !o.failed { // The reset did not repeat an operation whose failure it kept.
					o.position = 0
					o.unknown = o.unknown && o.closed // a step that has ended in doubt stays in doubt
				}
			}
		}
	case run.KindUpdate, run.KindCancelRequested:
		w.canceling = w.canceling || kind == run.KindCancelRequested
		if !kept {
			w.deliver(at.Stamp, kind, data)
		}
	case run.KindWorkerLost:
		for _, o := range w.ops {
			if o.running && !o.closed {
				o.running, o.failed = false, w.forgotten[at.Revision]
				o.closed = kept && !o.failed
			}
		}
	case run.KindTimerCanceled, run.KindRequestDropped, run.KindEventDropped:
		if o := w.ops[jsonread.NumberOf(data, "seq")]; o != nil && kept && !o.failed {
			o.closed = true
		}
	case run.KindCallDropped:
		if kept { // The number is free for the new code's call.
			delete(w.ops, jsonread.NumberOf(data, "seq"))
		}
	case run.KindChildCanceled:
		if o := w.ops[jsonread.NumberOf(data, "seq")]; o != nil {
			o.canceled, o.givenUp = o.canceled || kept, !kept
			o.cancelAt = cmp.Or(o.cancelAt, at.Position)
		}
	default:
		if outcomes[kind] {
			w.addOutcome(at, kind, data)
		} else if openings[kind] != "" {
			w.addOpening(at, kind, data)
		}
	}
}

// revive marks the operations that have started again, because a repair has discarded their failures.
func (w *openWork) revive(failures []uint64) {
	for _, o := range w.ops {
		o.revived = o.revived || slices.Contains(failures, uint64(o.closedAt))
	}
}

func (w *openWork) operation(sort string, data []byte) *operation {
	seq := jsonread.NumberOf(data, "seq")
	if w.ops[seq] == nil {
		w.ops[seq] = &operation{seq: seq, sort: sort, name: cmp.Or(jsonread.TextIn(data, "name"), jsonread.TextIn(data, "id"), jsonread.TextIn(data, "type"))}
	}
	return w.ops[seq]
}

func (w *openWork) addOpening(at *log.Record, kind string, data []byte) {
	o := w.operation(openings[kind], data)
	if o.position == 0 {
		o.data, o.position, o.time = rows.Clone(data), at.Position, time.Unix(0, at.Stamp)
		o.beganKept = at.Revision <= w.cut
	}
	isLate := o.askedAgain && o.answered // see answered.go
	o.askedAgain = o.askedAgain && at.Revision > w.cut
	if isLate {
		return
	}
	o.closed, o.failed = false, false
	if kind == run.KindStepStarted {
		o.once, o.running, o.unknown = true, true, true
	}
}

func (w *openWork) addOutcome(at *log.Record, kind string, data []byte) {
	r := history.ReadRecord(data)
	o := w.operation(sortStep, data) // Only a step can have a result without an earlier event that begins it.
	if kind == run.KindStepResolved && r.Seq == 0 {
		delete(w.ops, 0)
		if i := slices.IndexFunc(w.open(), func(o *operation) bool { return o.sort == sortStep && o.name == r.Name }); i >= 0 {
			o = w.open()[i]
		}
	}
	o.running = false
	o.succeeded = o.succeeded || kind == run.KindStepCompleted || kind == run.KindStepResolved && r.ErrorType == ""
	o.losesSuccess = o.losesSuccess || o.closed && at.Revision > w.cut && (o.succeeded || kind == run.KindChildCompleted)
	o.refused = kind == run.KindChildFailed && slices.Contains(refusalsOfStart, r.ErrorType)
	if o.sort == sortSpawn {
		o.run = jsonread.NumberOf(data, "run")
	}
	// An error that a person has set does not say what the step has done.
	byPerson := kind == run.KindStepResolved && r.ErrorType != "" && jsonread.Member(data, "kept").Kind == 0
	o.unknown = o.unknown && (byPerson || leavesDoubt(r.ErrorType))
	switch {
	case o.closed, o.settled:
	case r.Retries, r.Blocks, kind == run.KindTimerFired && o.sort != sortTimer: // another attempt follows
	case w.forgotten[at.Revision]:
		o.failed, o.err, o.answered = true, r.ErrorType, o.askedAgain
	case at.Revision <= w.cut:
		o.closed, o.closedAt, o.answered = true, at.Revision, o.askedAgain
	case kind == run.KindStepCompleted, kind == run.KindStepFailed:
		var kept jsonwrite.Object
		kept.Number("seq", o.seq).String("name", o.name).JSON("result", jsonread.Member(data, "result").Raw).JSON("error", jsonread.Member(data, "error").Raw)
		kept.Number("revision", uint64(at.Revision)) // the step's output stays, although the retry cuts this event off
		w.settle(o, at.Stamp, run.KindStepResolved, kept.JSON("kept", []byte("true")).Done())
	case isFailure(kind, &r, data) && (o.givenUp || o.sort == sortRequest || kind == run.KindPermitRefused):
		// The code will ask for this operation again.
	default:
		w.settle(o, at.Stamp, kind, data)
	}
}

var refusalsOfStart = []string{run.ErrorExists, run.ErrorNotFound, run.ErrorQuota, run.ErrorInvalid}

// leavesDoubt reports whether an attempt that failed with this type of error may have done its work.
func leavesDoubt(typ string) bool {
	switch typ {
	case run.ErrorUnknown, run.ErrorTimeout, run.ErrorCanceled, run.ErrorWorkerLost:
		// The attempt was interrupted.
		return true
	case run.ErrorInvalid, run.ErrorTooLarge, run.ErrorRefused:
		// The step may have run, and only its result or its effects were refused.
		return true
	}
	return false
}

// settle ends an operation, and passes its outcome to the new run as an input.
func (w *openWork) settle(o *operation, at int64, kind string, data []byte) {
	o.settled = true
	w.deliver(at, kind, data)
}

func (w *openWork) deliver(at int64, kind string, data []byte) {
	w.later = append(w.later, rows.Entry{Time: at, Kind: []byte(kind), Data: rows.Clone(data)})
}

func (w *openWork) setAttributes(data []byte, kept bool) {
	jsonread.Members(data, func(name, v jsonread.Value) {
		if kept {
			w.attributes[name.Text()] = rows.Clone(v.Raw)
		} else {
			w.changed[name.Text()] = w.attributes[name.Text()]
		}
	})
}

// restored returns the old values of the search attributes that changed in the discarded part of the history. The
// result is the JSON for ResetRun.attributes.
func (w *openWork) restored() []byte {
	if len(w.changed) == 0 {
		return nil
	}
	var all jsonwrite.Object
	for _, name := range slices.Sorted(maps.Keys(w.changed)) {
		all.JSON(name, []byte(cmp.Or(string(w.changed[name]), "null")))
	}
	return all.Done()
}
