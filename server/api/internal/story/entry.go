package story

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
)

// entry has the parts of an event that link it to others.
type entry struct {
	position event.Position
	stamp    int64
	// cause is edricause at first. Linking its correlation may find another.
	cause event.Position
	// also is the response or awaited event that an event of a history records.
	also                       event.Position
	id, correlation, causation string
	copied, hidden, request    bool

	// Of an event of a run's history; kind is empty otherwise.
	kind     string
	run, seq uint64
	before   uint64 // the run that this first event continues
	child    bool   // the first event of a child
	calls    string // see ids.CallsAttribute
}

// Record has the fields of a history's events that a story uses.
type Record struct {
	Kind string `json:"-"`
	Run  uint64 `json:"-"` // the run's number

	Seq          uint64         `json:"seq"`
	Name         string         `json:"name"`
	Type         string         `json:"type"`
	Position     event.Position `json:"position"`
	Parent       string         `json:"parent"`
	Continues    string         `json:"continues"`
	From         string         `json:"from"`
	ScheduledFor string         `json:"scheduled_for"`
}

// RecordOf reads an event of a run's history; false: it is another event.
func RecordOf(stream string, h *event.Header) (r Record, ok bool) {
	kind, ok := bytes.CutPrefix(h.Type, []byte(run.HistoryPrefix))
	if !ok || !strings.HasPrefix(stream, event.RunStreamPrefix) {
		return r, false
	}
	_ = json.Unmarshal(h.Data, &r) // some kinds have no data, or give these names to other things
	r.Kind = string(kind)
	r.Run, _ = numbersOf(string(h.ID))
	return r, true
}

// numbersOf returns the first two numbers of an id such as 7/3/0; 0 for a part that is none.
func numbersOf(id string) (first, second uint64) {
	a, rest, _ := strings.Cut(id, "/")
	b, _, _ := strings.Cut(rest, "/")
	first, _ = strconv.ParseUint(a, 10, 64)
	second, _ = strconv.ParseUint(b, 10, 64)
	return first, second
}

func (s *search) entryOf(r *log.Record) (*entry, error) {
	h, err := event.ScanHeader(r.Event)
	if err != nil {
		return nil, err
	}
	e := &entry{
		position: r.Position, stamp: r.Stamp, cause: r.Cause, id: string(h.ID), correlation: string(h.Correlation),
		copied: r.Origin != "", hidden: s.Hides != nil && s.Hides(r), request: string(h.Kind) == event.KindRequest,
	}
	if e.cause == 0 {
		e.causation, _ = h.Attribute(event.AttrCausation)
	}
	record, ok := RecordOf(r.Stream, &h)
	if !ok {
		return e, nil
	}
	e.kind, e.run, e.seq = record.Kind, record.Run, record.Seq
	e.calls, _ = h.Attribute(ids.CallsAttribute)
	switch e.kind {
	case run.KindStarted:
		e.before, _ = numbersOf(record.Continues)
		e.child = record.Parent != "" && e.before == 0
	case run.KindReset:
		e.before, _ = numbersOf(record.From)
	case run.KindResponse, run.KindEvent:
		e.also = record.Position
	}
	return e, nil
}

// beginsRun reports whether the event is the first that carries its run's number.
func (e *entry) beginsRun() bool {
	return e.kind == run.KindStarted || e.kind == run.KindReset
}

// linker finds causes within one correlation. It takes the events in the order of their positions.
type linker struct {
	ids   map[string]event.Position // the last event with each id
	runs  map[uint64]event.Position // the first event of each run
	calls map[ids.Hash]call
	// root is the event without a correlation id whose id is this correlation id; 0: none is known.
	root event.Position
	// records are the steps and requests in the events right before the next one, by one entry of the log.
	records []*entry
	last    *entry
}

// call is a step, or another call of a run's code.
type call struct{ run, seq uint64 }

func newLinker() *linker {
	return &linker{ids: map[string]event.Position{}, runs: map[uint64]event.Position{}, calls: map[ids.Hash]call{}}
}

// add gives an event its cause, unless it has one.
func (l *linker) add(e *entry) {
	if l.last == nil || l.last.position+1 != e.position || l.last.stamp != e.stamp {
		l.records = l.records[:0]
	}
	if e.cause == 0 {
		e.cause = l.causeOf(e)
	}
	switch {
	case e.beginsRun():
		l.runs[e.run] = e.position
	case e.kind == run.KindStepCompleted, e.kind == run.KindRequestSent:
		l.records = append(l.records, e)
	}
	for c := range ids.ParseCalls(e.calls) {
		l.calls[c.Hash] = call{e.run, c.Seq}
	}
	l.ids[e.id], l.last = e.position, e
}

func (l *linker) causeOf(e *entry) event.Position {
	switch {
	case e.beginsRun():
		return l.runs[e.before]
	case e.kind != "":
		return l.runs[e.run]
	case e.causation == "" && !e.copied:
		return l.recordOf(e)
	case l.ids[e.causation] != 0:
		return l.ids[e.causation]
	case e.wantsRoot():
		return l.root
	}
	return 0
}

// wantsRoot reports whether the event whose id is the correlation id would be the cause.
func (e *entry) wantsRoot() bool {
	return e.causation != "" && (e.causation == e.correlation || e.copied)
}

// recordOf returns the step or request that has made an event. A request follows its record. The id of a
// step's event names the step, unless the step has chosen another id. Then the last step before it counts.
func (l *linker) recordOf(e *entry) (step event.Position) {
	number, seq := numbersOf(e.id)
	first, _, _ := strings.Cut(e.id, "/")
	if hash, ok := ids.Parse(first); ok {
		number, seq = l.calls[hash].run, l.calls[hash].seq
	}
	for _, r := range l.records {
		if r.run == number && r.seq == seq || e.request && r == l.last && r.kind == run.KindRequestSent {
			return r.position
		}
		if r.kind == run.KindStepCompleted {
			step = r.position
		}
	}
	return step
}
