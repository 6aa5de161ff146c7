package tunnels

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// Write sends one message to the handler of a live (in-memory) tunnel, and waits until the handler has taken it. If the
// handler is connected to another node, Write returns that node's id instead, because only that node sees the handler's
// acknowledgements.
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
			w.sentTo = nil // send the message again, because it may have been dropped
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

// tryLocked sends the message of a Write call if it can, and checks whether the handler has taken it. It returns a
// channel to wait on before the next try, or a nil channel if Write is finished.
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
