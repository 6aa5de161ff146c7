package tunnels

import (
	"errors"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/log"
)

// reading tracks how far a tunnel's caller or handler has read the other side's stored messages (frames).
type reading struct {
	// These fields identify the last message that the client already has, or that was sent to it. They hold its number
	// in the tunnel, and its position in the journal (0 if unknown).
	sent     uint64
	position event.Position
	// This is how much data the client has requested, in units of Frame.Cost. It is 0 if no request is open.
	room   int
	listed bool // true if this caller or handler is in Session.readable
	// restarts says that the request came from a client that knows frames.KindRestart.
	restarts bool
}

// askLocked handles a client's request for a batch of a tunnel's stored messages. It ignores the request if the
// previous batch has not arrived yet, because the client will ask again.
func (e *end) askLocked(a *frames.Ack) {
	if a.Have < e.sent || e.listed {
		return
	}
	if a.Have > e.sent {
		e.sent, e.position = a.Have, 0
	}
	e.room, e.restarts = int(min(a.Window, frames.MaxWindow)), a.Restarts
	e.offerLocked()
}

// offerLocked schedules the sending of stored messages to a tunnel's caller or handler. It does so if that client has
// requested messages, and the other side has written new messages.
func (e *end) offerLocked() {
	if s := e.session; e.room > 0 && !e.listed && e.tunnel.sides[1-e.side].written.Frames > e.sent && s.err == nil {
		e.listed, s.readable = true, append(s.readable, e)
		wakeup.Send(s.ready)
	}
}

// sendKept reads stored tunnel messages from the journal for some of the callers and handlers in s.readable. It passes
// them to the send callback as one batch.
func (s *Session) sendKept(send func([]byte) error) error {
	e, row, at := s.nextReadable()
	if e == nil {
		return nil
	}
	m := spareMessages.Get().(*message)
	defer m.release()
	for e != nil {
		v := s.node.View() // This view is at least as new as the tunnel's state above, so it has all its messages.
		err := at.read(v, row.stream(1-e.side), func(f frames.Frame) bool {
			if f.Kind == frames.KindRestart && !at.restarts {
				return false
			}
			m.bytes = (&frames.Packet{Channel: e.channel, What: frames.IsFrame, Frame: f}).Append(m.bytes)
			return true
		})
		v.Close()
		if err := s.finishRead(e, at, err); err != nil {
			return err
		}
		if len(m.bytes) >= messageBytes {
			break
		}
		e, row, at = s.nextReadable()
	}
	wakeup.Send(s.ready) // s.readable may have more readers.
	if len(m.bytes) == 0 {
		return nil
	}
	return send(m.bytes)
}

func (s *Session) nextReadable() (*end, *Tunnel, reading) {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	for len(s.readable) > 0 {
		e := s.readable[0]
		s.readable[0], s.readable = nil, s.readable[1:]
		if e.session != nil {
			return e, e.tunnel.Tunnel, e.reading
		}
	}
	return nil, nil, reading{}
}

// finishRead records how far a tunnel's stored messages were read for the caller or handler e. If the messages were
// purged, or e cannot take a restart, only e fails, and the session's other tunnels continue.
func (s *Session) finishRead(e *end, at reading, err error) error {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	e.reading = reading{sent: at.sent, position: at.position}
	var why *event.Error
	switch code := event.CodeOf(err); {
	case errors.Is(err, errNotTaken):
		why = frames.RestartRefused()
	case code == event.CodeCompacted || code == event.CodeNotFound:
		why = event.Errorf(event.CodeCompacted, "frame %d of tunnel %d was purged", at.sent+1, e.tunnel.ID)
	default:
		return err
	}
	if e.session != nil {
		s.refuseLocked(e.channel, why)
		e.leaveLocked(false)
	}
	return nil
}

var errNotTaken = errors.New("the reader does not take the frame")

// read passes a tunnel's next stored messages to take, until the amount that the client requested is reached. A message
// is valid only during that call. read fails if it finds no message, and with errNotTaken if take returns false.
func (at *reading) read(v *core.View, stream string, take func(frames.Frame) bool) error {
	head, err := v.Stream(stream)
	if err != nil {
		return err
	}
	from := at.position + 1
	switch next := event.Revision(at.sent + 1); {
	case next == head.Revision:
		from = head.Position
	case at.position == 0:
		if from, err = v.Journal().Find(stream, next, head.Position); err != nil {
			return err
		}
	}
	q := log.Query{Stream: stream, To: head.Position}
	q.From = max(from, v.Journal().Begin(q))
	r := v.Journal().Read(q)
	defer r.Close()
	before := at.sent
	for at.room > 0 && r.Next() && uint64(r.Record().Revision) == at.sent+1 {
		record := r.Record()
		f, err := frameOf(record.Revision, record.Event)
		if err != nil {
			return err
		}
		if !take(f) {
			return errNotTaken
		}
		at.sent, at.position, at.room = f.Number, record.Position, at.room-f.Cost()
	}
	if r.Err() == nil && at.sent == before {
		return event.Errorf(event.CodeCompacted, "the frame is gone")
	}
	return r.Err()
}
