package tunnels

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/log"
)

// reading tracks how far one end of a kept tunnel has read the other side's frames.
type reading struct {
	// sent is the number of the last frame that the end has or was sent. position is that frame's journal position,
	// or 0 if unknown.
	sent     uint64
	position event.Position
	// room is the window that the end has requested, in units of Frame.Cost. It is 0 if no batch is requested.
	room   int
	listed bool // true if the end is in Session.readable
}

// askLocked handles an end's request for a batch of frames. It ignores the request if the previous batch has not
// arrived yet, because the end will ask again.
func (e *end) askLocked(a *frames.Ack) {
	if a.Have < e.sent || e.listed {
		return
	}
	if a.Have > e.sent {
		e.sent, e.position = a.Have, 0
	}
	e.room = int(min(a.Window, frames.MaxWindow))
	e.offerLocked()
}

// offerLocked adds the end to Session.readable if it has requested frames, and the other side has written new frames.
func (e *end) offerLocked() {
	if s := e.session; e.room > 0 && !e.listed && e.tunnel.sides[1-e.side].written.Frames > e.sent && s.err == nil {
		e.listed, s.readable = true, append(s.readable, e)
		wakeup.Send(s.ready)
	}
}

// sendKept sends one message with stored frames for some of the ends in s.readable.
func (s *Session) sendKept(send func([]byte) error) error {
	e, row, at := s.nextReadable()
	if e == nil {
		return nil
	}
	m := spareMessages.Get().(*message)
	defer m.release()
	for e != nil {
		v := s.node.View() // This view is at least as new as row.
		var err error
		m.bytes, err = at.read(m.bytes, v, row.stream(1-e.side), e.channel)
		v.Close()
		if err := s.finishRead(e, at, err); err != nil {
			return err
		}
		if len(m.bytes) >= messageBytes {
			break
		}
		e, row, at = s.nextReadable()
	}
	wakeup.Send(s.ready) // s.readable may have more ends.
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

// finishRead records how far a read got. If the frames were purged, only this end fails, and the session continues.
func (s *Session) finishRead(e *end, at reading, err error) error {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	e.reading = reading{sent: at.sent, position: at.position}
	if code := event.CodeOf(err); code != event.CodeCompacted && code != event.CodeNotFound {
		return err
	}
	if e.session != nil {
		s.refuseLocked(e.channel, event.Errorf(event.CodeCompacted, "frame %d of tunnel %d was purged", at.sent+1, e.tunnel.ID))
		e.leaveLocked(false)
	}
	return nil
}

// read appends packets with the next frames until the requested window is full. It fails if it finds no frame.
func (at *reading) read(dst []byte, v *core.View, stream string, channel uint64) ([]byte, error) {
	head, err := v.Stream(stream)
	if err != nil {
		return dst, err
	}
	from := at.position + 1
	switch next := event.Revision(at.sent + 1); {
	case next == head.Revision:
		from = head.Position
	case at.position == 0:
		if from, err = v.Journal().Find(stream, next, head.Position); err != nil {
			return dst, err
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
			return dst, err
		}
		dst = (&frames.Packet{Channel: channel, What: frames.IsFrame, Frame: f}).Append(dst)
		at.sent, at.position, at.room = f.Number, record.Position, at.room-f.Cost()
	}
	if r.Err() == nil && at.sent == before {
		return dst, event.Errorf(event.CodeCompacted, "the frame is gone")
	}
	return dst, r.Err()
}
