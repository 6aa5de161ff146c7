package tunnels

import (
	"bytes"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// Output returns the next stored messages of a tunnel's handler after a number, of about frames.MaxWindow bytes at most.
// They are only for the attached handler, so needs must accept its permission, and the ticket must be its own.
func Output(v *core.View, id event.Position, ticket []byte, after uint64, needs func(core.Right) error) (list []frames.Frame, _ error) {
	t, err := Get(v, id)
	if err != nil {
		return nil, err
	}
	if err := needs(t.right(handler)); err != nil {
		return nil, err
	}
	if refusal := t.checkTicket(handler, ticket, v.Epoch); refusal != nil {
		return nil, refusal
	}
	if after >= t.sides[handler].written.Frames {
		return nil, nil
	}
	at := reading{sent: after, room: frames.MaxWindow}
	err = at.read(v, t.stream(handler), func(f frames.Frame) bool {
		f.Data = bytes.Clone(f.Data)
		list = append(list, f)
		return true
	})
	return list, err
}
