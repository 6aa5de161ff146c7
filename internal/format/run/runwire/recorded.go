package runwire

import (
	"time"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// DecodeRecorded reads an edri.v1.RecordedEvent.
func DecodeRecorded(b []byte) (event.Recorded, error) {
	var w wire.Recorded
	if err := w.Decode(b); err != nil {
		return event.Recorded{}, event.Errorf(event.CodeInternal, "decode recorded event: %v", err)
	}
	e, err := event.DecodeEvent(w.Event)
	if err != nil {
		return event.Recorded{}, event.Errorf(event.CodeInternal, "decode event at position %d: %v", w.Position, err)
	}
	return event.Recorded{
		Event:    e,
		Position: event.Position(w.Position),
		Revision: event.Revision(w.Revision),
		Stream:   string(w.Stream),
		Stamp:    time.Unix(0, w.Stamp).UTC(),
		Actor:    string(w.Actor),
		Cause:    event.Position(w.Cause),
		Origin:   string(w.Origin),
		Route:    w.Route,
	}, nil
}
