package tunnels

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// pinName is the name of the record (pin) that keeps retention from deleting a tunnel's opening event and later events.
var pinName = []byte{kindTunnel}

// needs implements core.StateMachine.Needs. Retention calls it before deleting the events that a query selects. It
// returns the first of these events that the tunnel still needs, or 0 if there is none. A tunnel needs its opening
// event and its stored messages.
func needs(v *core.View, p core.Pin, q log.Query) (first event.Position, _ error) {
	t, err := Get(v, p.Position)
	if err != nil {
		return 0, err
	}
	switch opening, err := v.Journal().Get(t.ID); {
	case err == nil && q.Matches(opening):
		return t.ID, nil
	case err != nil && event.CodeOf(err) != event.CodeCompacted:
		return 0, err
	}
	for side := range t.sides {
		if t.sides[side].written.Frames == 0 {
			continue
		}
		own := q
		own.Stream = t.stream(side)
		position, err := firstOf(v, own)
		if err != nil {
			return 0, err
		}
		if position != 0 && (first == 0 || position < first) {
			first = position
		}
	}
	return first, nil
}

// firstOf returns the position of the first event that a query selects, or 0.
func firstOf(v *core.View, q log.Query) (event.Position, error) {
	if q.From = max(q.From, v.Journal().Begin(q)); q.From > q.To {
		return 0, nil
	}
	r := v.Journal().Read(q)
	defer r.Close()
	if r.Next() {
		return r.Record().Position, nil
	}
	return 0, r.Err()
}
