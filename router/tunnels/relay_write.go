package tunnels

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// Write sends one frame of input to the handler of a live tunnel, and waits until the handler has taken it.
// If the handler has joined on another node, Write returns that node's id instead: only it sees the acks.
func (ts *Tunnels) Write(ctx context.Context, node Node, id event.Position, f frames.Frame) (elsewhere string, _ error) {
	w := writing{frame: f}
	for {
		ts.relay.mu.Lock()
		moved, err := w.tryLocked(ts.relay, node, id)
		ts.relay.mu.Unlock()
		if moved == nil {
			return w.elsewhere, err
		}
		select {
		case <-moved:
		case <-time.After(lookTime):
			w.sentTo = nil // the frame may have been dropped
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// writing holds the state of one call of Write.
type writing struct {
	frame     frames.Frame
	sentTo    *end
	elsewhere string
}

// tryLocked returns a channel to wait for, or the outcome of Write.
func (w *writing) tryLocked(r *relay, node Node, id event.Position) (<-chan struct{}, error) {
	t, err := r.loadLocked(node, id)
	if err != nil {
		return nil, err
	}
	defer r.watchLocked(t)
	switch a, e, number := t.taken, t.ends[handler], w.frame.Number; {
	case a != nil && a.Taken >= number:
		return nil, nil
	case t.State == stateEnded:
		return nil, hasEnded(t.Tunnel)
	case e != nil && !e.isLocal():
		w.elsewhere = e.session.member
		return nil, nil
	case e == nil:
	case a != nil && a.Closed && a.Have < number:
		return nil, afterClose(t.Tunnel, number)
	case a != nil && a.Have+1 < number:
		return nil, gap(t.Tunnel, number, a.Have)
	case e != w.sentTo:
		w.sentTo = e
		e.pushLocked(&frames.Packet{Round: t.round(), What: frames.IsFrame, Frame: w.frame})
	}
	if t.moved == nil {
		t.moved = make(chan struct{})
	}
	return t.moved, nil
}
