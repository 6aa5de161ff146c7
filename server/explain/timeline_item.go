package explain

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// Item is one line of a timeline: a span, or a moment if Begin and End are equal.
type Item struct {
	Kind, Name string
	Seq        uint64    // the number of what the code asked for; 0 for other items
	Tries      int       // the number of the last attempt
	Attempts   []Attempt // of a step, the oldest first
	Begin, End time.Time // End is zero while the item lasts
	State      string    // for people, use Timeline.StateOf
	Blocks     bool      // a step that waits for a person
	Undoes     bool      // a call of a compensation
	Child      string    // the id of a child run
	Restart    *Restart  // of a retry or a reset
	by         string    // names who has asked for it, such as "sent by token/ann"

	Input, Result json.RawMessage  // nil until ReadValues is called
	InputBytes    int              // of a step's input that was too large to record
	Err           *workflows.Error // of the last attempt; without details until ReadValues is called

	// Position is where the item's first event is. A reset to the revision Before repeats the item.
	Position event.Position
	Before   event.Revision

	inputAt   run.Range         // the event with the input
	outcomeAt run.Range         // the event with the result or the error
	stack     string            // of the last attempt
	typ       string            // of a child
	values    map[string]string // that an event is to have
	filter    json.RawMessage   // that is to select it
	after     event.Position    // behind which it may be
	streams   string            // with which the name of its stream begins
	next      string            // the next step, shown behind the state as long as it lasts
	once      bool              // a step that runs at most once, and has begun
	abandoned bool              // a child that goes on without the run
	revision  event.Revision    // of the last event of a step
}

// Attempt is one attempt of a step.
type Attempt struct {
	Number     int
	Begin, End time.Time // End is zero if the history has no outcome
	Err        *workflows.Error
}

// told are the fields of the data of all kinds of events.
type told struct {
	Seq     uint64           `json:"seq"`
	ID      string           `json:"id"`
	Name    string           `json:"name"`
	Type    string           `json:"type"`
	Attempt int              `json:"attempt"`
	Started time.Time        `json:"started"`
	For     string           `json:"for"`
	RetryIn string           `json:"retry_in"`
	Blocks  bool             `json:"blocks"`
	Reason  string           `json:"reason"`
	Details json.RawMessage  `json:"details"`
	From    string           `json:"from"`
	Kind    string           `json:"kind"`
	Error   *workflows.Error `json:"error"`
	Version int              `json:"version"`
	Queue   string           `json:"queue"`
	At      string           `json:"at"`

	Stack      string `json:"stack"`
	Suspect    string `json:"suspect"`
	First      uint64 `json:"first"`
	InputBytes int    `json:"input_bytes"`

	Compensation bool `json:"compensation"`

	Input    json.RawMessage `json:"input"`
	Result   json.RawMessage `json:"result"`
	Response json.RawMessage `json:"response"`
	Event    json.RawMessage `json:"event"`

	Heartbeat json.RawMessage       `json:"heartbeat"`
	Match     map[string]string     `json:"match"`
	Filter    json.RawMessage       `json:"filter"`
	After     event.Position        `json:"after"`
	Streams   string                `json:"stream_prefix"`
	OnClose   workflows.ClosePolicy `json:"on_close"`
	Revision  event.Revision        `json:"revision"`
	Failures  []event.Revision      `json:"failures"`
	Retry     bool                  `json:"retry"`
	Kept      bool                  `json:"kept"`
	Data      run.SignalCount       `json:"data"`

	place run.Range // of the event in the history
}

// Failed reports whether the item, or its last attempt, has failed.
func (i *Item) Failed() bool { return strings.HasPrefix(i.State, "failed") }

// BacksOff reports whether the item is a step that waits for the time of its next attempt.
func (i *Item) BacksOff() bool { return i.End.IsZero() && strings.HasPrefix(i.next, againIn) }

// Queued reports whether the item is a step that waits for a queue's permit.
func (i *Item) Queued() bool { return i.End.IsZero() && strings.HasPrefix(i.State, waitsInQueue) }

const (
	againIn      = ", again in "
	waitsInQueue = "waits in queue "
)

// attempt takes an event about an attempt of a step.
func (i *Item) attempt(kind string, d *told, at time.Time) {
	n := len(i.Attempts)
	if n == 0 || !i.Attempts[n-1].End.IsZero() || i.Attempts[n-1].Number != d.Attempt {
		i.Attempts = append(i.Attempts, Attempt{Number: d.Attempt, Begin: d.Started})
	}
	if kind == workflows.KindStepCompleted || kind == workflows.KindStepFailed {
		last := &i.Attempts[len(i.Attempts)-1]
		i.keep(d)
		last.End, last.Err = at, i.Err
	}
}

// wanted describes the thing that an item waits for. known is the part that the run's
// state has.
func (i *Item) wanted(known string) string {
	switch i.Kind {
	case "event":
		known = i.Name
		for _, name := range slices.Sorted(maps.Keys(i.values)) {
			known += fmt.Sprintf(", %s = %q", name, i.values[name])
		}
		if i.filter != nil {
			known += ", filter " + Preview(i.filter)
		}
		if i.streams != "" {
			known += fmt.Sprintf(", streams that begin with %q", i.streams)
		}
		if i.after != 0 {
			known += fmt.Sprintf(", after position %d", i.after)
		}
		return known
	case "child":
		return strings.TrimSpace(i.typ + " " + known)
	}
	return strings.TrimSpace(i.Name + " " + known)
}

// StateOf says how an item stands, what happens to it next, and who has asked for it.
func (t *Timeline) StateOf(item *Item) string {
	state := t.bareState(item)
	if item.by != "" && state != "" {
		return item.by + ", " + state
	}
	return item.by + state
}

func (t *Timeline) bareState(item *Item) string {
	switch {
	case item.End.IsZero():
		return t.lasting(item)
	case item.Blocks && !t.Over:
		return item.State + item.next
	}
	return item.State
}

// lasting is the state of an item without an end. The end of the run ends it too.
func (t *Timeline) lasting(item *Item) string {
	switch {
	case t.Over && item.abandoned:
		return "abandoned"
	case t.Over:
		return strings.TrimPrefix(item.State+", unfinished", ", ")
	case item.State == "":
		return "open"
	}
	return item.State + item.next
}
