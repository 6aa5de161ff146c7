package managers

import (
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
)

// DelayedID names the delayed events with a source and id.
type DelayedID = effect.DelayedID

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
