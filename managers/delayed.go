package managers

import (
	"cmp"

	"github.com/edri-io/edri/event"
)

// DelayedID names the delayed events with a source and id.
type DelayedID struct {
	Source string // empty: the source of the handler's or step's own events
	ID     string
}

// CancelLater takes back the delayed events with a source and id; see DelayedID. It is no error if none waits. It
// applies before the appends, so the same effects can schedule the event again.
func (e *Effects) CancelLater(source, id string) {
	addEffect(&e.Cancels, DelayedID{Source: source, ID: id})
}

// IsDelayed reports whether the event has a due time.
func (a Append) IsDelayed() bool { return !a.At.IsZero() || a.Delay > 0 }

// completeCancels gives cancellations their default source.
func (o origin) completeCancels(list []DelayedID) (done []DelayedID, _ error) {
	for _, c := range list {
		if c.ID == "" {
			return nil, park(event.Errorf(event.CodeInvalid, "id of the delayed event to cancel: is missing"))
		}
		done = append(done, DelayedID{Source: cmp.Or(c.Source, o.source), ID: c.ID})
	}
	return done, nil
}

// workerCancel is a DelayedID in the worker protocol.
type workerCancel struct {
	Source name `json:"source"`
	ID     name `json:"id"`
}

// cancel adds a worker's item with cancel to the effects.
func (w *workerAppend) cancel(e *Effects) error {
	if w.Event != nil || w.CheckOnly {
		return event.Errorf(event.CodeInvalid, "cancel takes neither event nor checkOnly")
	}
	e.CancelLater(string(w.Cancel.Source), string(w.Cancel.ID))
	return checkNames(w.Cancel.Source, w.Cancel.ID)
}
