package tunnels

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// Write sends one frame of input to the handler of a live tunnel, and waits until the handler has taken it.
func (ts *Tunnels) Write(ctx context.Context, row *Tunnel, f frames.Frame) error {
	var sentTo *end
	for {
		r, err := ts.lock()
		if err != nil {
			return err
		}
		moved, err := r.writeLocked(row, &f, &sentTo)
		if r.mu.Unlock(); moved == nil {
			return err
		}
		select {
		case <-moved:
		case <-time.After(lookTime):
			sentTo = nil // the frame may have been dropped
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// writeLocked returns a channel to wait for, or the outcome of Write.
func (r *relay) writeLocked(row *Tunnel, f *frames.Frame, sentTo **end) (<-chan struct{}, error) {
	t, err := r.currentLocked(row)
	if err != nil {
		return nil, err
	}
	defer r.watchLocked(t)
	switch a := t.taken; {
	case a != nil && a.Taken >= f.Number:
		return nil, nil
	case t.State == stateEnded:
		return nil, hasEnded(row)
	case a != nil && a.Closed && a.Have < f.Number:
		return nil, event.Errorf(event.CodeInvalid, "frame %d of tunnel %d comes after the end of its direction", f.Number, t.ID)
	case a != nil && a.Have+1 < f.Number:
		return nil, gap(row, f.Number, a.Have)
	}
	if e := t.ends[handler]; e != nil && e != *sentTo {
		*sentTo = e
		e.pushLocked(&frames.Packet{Round: t.round(), What: frames.IsFrame, Frame: *f})
	}
	if t.moved == nil {
		t.moved = make(chan struct{})
	}
	return t.moved, nil
}
