package runoutput

import (
	"cmp"
	"encoding/json"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// Part is workflows.OutputPart, which explains the fields.
type Part struct {
	Call     string
	Step     string
	Items    []json.RawMessage
	Replaces bool
	Done     bool
	Position string
}

// Run has the facts about a run that a Reader needs.
type Run struct {
	Number, First, Next uint64
	Ended, Completed    bool
	History             []Range // never empty
	Undone              []Range // the revisions whose output no longer counts
}

// Reader turns the events of an output stream into parts. It must get the stream from its beginning.
type Reader struct {
	get  func(number uint64) (Run, error)
	read Stream
	run  Run // the last known successor of the run
	// Runs below first are earlier uses of the id, unless their history begins at start.
	first uint64
	start event.Revision

	newest   uint64 // the highest run that has written, or that CaughtUp has named
	calls    map[string]*call
	order    []*call // the calls, oldest first
	position string
	after    string // parts are left out up to this position; empty: it is reached
}

// Stream returns the stored events of the output's stream, from a position on.
type Stream func(from event.Position) iter.Seq2[event.Recorded, error]

// StreamOf returns the Stream of events that are in memory.
func StreamOf(events []event.Recorded) Stream {
	return func(from event.Position) iter.Seq2[event.Recorded, error] {
		return func(yield func(event.Recorded, error) bool) {
			for _, e := range events {
				if e.Position >= from && !yield(e, nil) {
					return
				}
			}
		}
	}
}

type call struct {
	name, step string
	run        uint64
	revision   event.Revision // of its result, once it is done
	tries      map[string]try
	shown      string // a try
	done       bool
}

type try struct {
	first event.Position // of its first event
	items int
}

// NewReader returns a reader for a run, or for the run to which the position after belongs.
// get returns the current state of a run of the stream's id. The number 0 means the latest run.
// The reader keeps no items, so it calls read if a try wins that it does not show.
func NewReader(number uint64, after string, read Stream, get func(number uint64) (Run, error)) (*Reader, error) {
	if after != "" {
		digits, id, _ := strings.Cut(after, "/")
		n, err := strconv.ParseUint(digits, 10, 64)
		if err != nil || id == "" {
			return nil, event.Errorf(event.CodeInvalid, "%q is not a position in a run's output", after)
		}
		number = n
	}
	run, err := get(number)
	if err != nil {
		return nil, err
	}
	return &Reader{get: get, read: read, run: run, first: cmp.Or(run.First, run.Number), start: run.History[0][0], calls: map[string]*call{}, after: after}, nil
}

// Run returns the last known run that continues or replaces the reader's run.
func (r *Reader) Run() Run { return r.run }

// Follow brings Run up to date.
func (r *Reader) Follow() error {
	for number := r.run.Number; number != 0; number = r.run.Next {
		run, err := r.get(number)
		if err != nil {
			return err
		}
		r.run = run
	}
	return nil
}

// CheckResumed returns an error if the events so far did not include the position to resume from.
func (r *Reader) CheckResumed() error {
	if r.after == "" {
		return nil
	}
	return event.Errorf(event.CodeCompacted, "the output at position %q was deleted, or lost in a restore; read the output from its beginning", r.after)
}

// Take returns the parts that the stream's next event causes.
func (r *Reader) Take(e *event.Recorded) (parts []Part, err error) {
	d, ok := Parse(&e.Event)
	if !ok {
		return nil, nil
	}
	if ok, err := r.accepts(d.Origin); !ok {
		return nil, err
	}
	parts = r.reach(d.Origin.Run, d.Origin.lastRevision())
	c := r.callOf(&d)
	t := cmp.Or(c.tries[d.Try], try{first: e.Position})
	part, err := c.add(&d, t, e.Type == TypeDone)
	if part != nil && part.Replaces && d.Index > 0 && r.after == "" {
		part.Items, err = r.itemsOf(c, t.first, &d)
	}
	if err != nil {
		return nil, err
	}
	if part != nil {
		r.position = strconv.FormatUint(d.Origin.Run, 10) + "/" + e.ID
		part.Position = r.position
		parts = append(parts, *part)
	}
	if r.after == "" {
		return parts, nil
	}
	if r.position == r.after {
		r.after = ""
	}
	return nil, nil
}

// itemsOf reads the items of a try again, up to its last event.
func (r *Reader) itemsOf(c *call, first event.Position, last *Data) (items []json.RawMessage, _ error) {
	for e, err := range r.read(first) {
		if err != nil {
			return nil, err
		}
		if d, ok := Parse(&e.Event); ok && d.Try == last.Try && d.Index == len(items) {
			items = append(items, d.Items...)
		}
		if len(items) >= last.Index {
			return append(items, last.Items...), nil
		}
	}
	return nil, c.deleted()
}

// CaughtUp returns the parts that clear the output which the runs before a run have left outdated. Call it when you have
// read all that was stored when you learned of that run.
func (r *Reader) CaughtUp(run uint64) []Part { return r.reach(run, math.MaxInt64) }

// End returns the last parts. Call it when Run has ended and the whole stream is read.
func (r *Reader) End() []Part {
	return append(r.CaughtUp(r.run.Number), r.withdraw(func(c *call) bool { return r.run.Completed && !c.done })...)
}

// reach moves on to a later run, whose history has reached the revision now. It withdraws the calls that a repair has
// discarded, and the calls without a result, which the earlier runs can no longer finish.
func (r *Reader) reach(run uint64, now event.Revision) []Part {
	if run <= r.newest {
		return nil
	}
	r.newest = run
	return r.withdraw(func(c *call) bool { return !c.done || r.isUndone(c.revision, now) })
}

// accepts refuses the output of other uses of the id, and late output of a run that was replaced.
func (r *Reader) accepts(o Origin) (bool, error) {
	if o.Run < r.first && o.History[0][0] != r.start {
		return false, nil
	}
	if o.Run > r.run.Number {
		if err := r.Follow(); err != nil {
			return false, err
		}
	}
	return r.newest <= o.Run && o.Run <= r.run.Number && !r.isUndone(o.History[0][0], math.MaxInt64), nil
}

func (r *Reader) callOf(d *Data) *call {
	o := d.Origin
	c, known := r.calls[o.Call]
	if !known {
		c = &call{}
		r.calls[o.Call] = c
		r.order = append(r.order, c)
	}
	if !known || c.run != o.Run {
		*c = call{name: o.Call, step: d.Step, run: o.Run, tries: map[string]try{}}
	}
	return c
}

// withdraw forgets the selected calls, and returns the parts that clear their items.
func (r *Reader) withdraw(selects func(*call) bool) (parts []Part) {
	r.order = slices.DeleteFunc(r.order, func(c *call) bool {
		if !selects(c) {
			return false
		}
		delete(r.calls, c.name)
		parts = append(parts, Part{Call: c.name, Step: c.step, Items: []json.RawMessage{}, Replaces: true, Position: r.position})
		return true
	})
	return parts
}

// isUndone reports whether a revision had been undone when the history reached the revision now.
// Later resets do not count, so that a reader that resumes gets the same parts as a live reader.
func (r *Reader) isUndone(revision, now event.Revision) bool {
	return slices.ContainsFunc(r.run.Undone, func(u Range) bool { return u[0] <= revision && revision <= u[1] && u[1] < now })
}

func (c *call) deleted() error {
	return event.Errorf(event.CodeCompacted, "a part of the output of step %s was deleted", c.step)
}

// add counts an event's items, and returns them. It returns nil if the event does not change the shown items.
func (c *call) add(d *Data, t try, wins bool) (*Part, error) {
	_, known := c.tries[d.Try]
	if c.done || d.Index < t.items {
		return nil, nil
	}
	if d.Index > t.items {
		return nil, c.deleted()
	}
	c.tries[d.Try] = try{t.first, t.items + len(d.Items)}
	replaces := d.Try != c.shown
	if replaces && known && !wins {
		return nil, nil
	}
	c.shown = d.Try
	part := &Part{Call: c.name, Step: c.step, Items: append([]json.RawMessage{}, d.Items...), Replaces: replaces, Done: wins}
	if wins {
		c.done, c.tries, c.revision = true, nil, d.Origin.lastRevision()
	}
	return part, nil
}
