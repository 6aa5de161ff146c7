package tunnels

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/frames"
)

const (
	// Packets of live (in-memory) tunnels are dropped while a session has maxQueued bytes waiting. While all sessions
	// together have maxAllQueued bytes waiting, each session may queue only frames.MaxWindow bytes.
	maxQueued    = 32 << 20
	maxAllQueued = 256 << 20
	// resumeTime is how often a session that has dropped packets checks whether its queue has room again.
	resumeTime = 20 * time.Millisecond
	// State packets tell a client the status of its tunnels, and are never dropped. While throttleStateBytes bytes of
	// them are queued, the session reads no packets from its client. Above maxStateBytes, the session is closed.
	throttleStateBytes = 1 << 20
	maxStateBytes      = 64 << 20
	// messageBytes is the size at which no more packets are added to one network message.
	messageBytes = 256 << 10
)

// queue holds the packets that wait to be sent to a session's client, grouped into network messages.
type queue struct {
	messages   []*message
	bytes      int
	stateBytes int // the bytes of queued state packets
}

// message is a group of packets that are sent together, encoded as an edri.v1.TunnelPackets.
type message struct {
	bytes      []byte
	stateBytes int
}

var spareMessages = sync.Pool{New: func() any { return new(message) }}

func (m *message) release() {
	*m = message{bytes: m.bytes[:0]}
	spareMessages.Put(m)
}

func (s *Session) appendLocked(p *frames.Packet) {
	if n := len(s.messages); n == 0 || len(s.messages[n-1].bytes) >= messageBytes {
		s.messages = append(s.messages, spareMessages.Get().(*message))
	}
	m := s.messages[len(s.messages)-1]
	size := -len(m.bytes)
	m.bytes = p.Append(m.bytes)
	size += len(m.bytes)
	s.bytes += size
	s.relay.queued += size
	if p.What == frames.IsState {
		m.stateBytes += size
		s.stateBytes += size
	}
	wakeup.Send(s.ready)
}

// roomLocked returns how many more bytes the session may queue before it drops packets.
func (s *Session) roomLocked() int {
	if s.relay.queued >= maxAllQueued {
		return frames.MaxWindow - s.bytes
	}
	return maxQueued - s.bytes
}

// tellLocked queues a packet that tells the client a tunnel's status. Such packets must not be dropped.
func (s *Session) tellLocked(p *frames.Packet) {
	if s.stateBytes > maxStateBytes {
		s.failLocked(event.Errorf(event.CodeOverloaded, "the client does not read the stream of its tunnels"))
	}
	if s.err == nil {
		s.appendLocked(p)
	}
}

// awaitReader applies backpressure to a client that joins tunnels faster than it reads the replies.
func (s *Session) awaitReader(ctx context.Context) error {
	for {
		s.relay.mu.Lock()
		told := s.stateBytes
		s.relay.mu.Unlock()
		if told < throttleStateBytes {
			return nil
		}
		select {
		case <-s.taken:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// pushLocked queues a packet for a tunnel's caller or handler. It drops the packet if the queue is full. In that case,
// Session.resume later asks the sender to repeat the data.
func (e *end) pushLocked(p *frames.Packet) {
	s := e.session
	if !e.stalled && s.roomLocked() <= 0 {
		e.stalled, s.stalled = true, append(s.stalled, e)
		if len(s.stalled) == 1 {
			time.AfterFunc(resumeTime, s.resume)
		}
	}
	if e.stalled || s.err != nil {
		s.relay.dropped++
		return
	}
	p.Channel = e.channel
	s.appendLocked(p)
	s.relay.relayed += uint64(len(p.Frame.Data))
}

// resume restarts the tunnels whose packets were dropped because the session's queue was full, oldest first. Each
// tunnel needs frames.MaxWindow bytes of room in the queue.
func (s *Session) resume() {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	for room := s.roomLocked(); room >= frames.MaxWindow && len(s.stalled) > 0; {
		e := s.stalled[0]
		s.stalled[0], s.stalled = nil, s.stalled[1:]
		if e.session != nil {
			e.stalled, room = false, room-frames.MaxWindow
			e.tunnel.tellLocked()
		}
	}
	if len(s.stalled) > 0 {
		time.AfterFunc(resumeTime, s.resume)
	}
}

func (s *Session) failLocked(err error) {
	if s.err == nil {
		s.err = err
		s.relay.queued -= s.bytes
		s.queue, s.stalled, s.readable = queue{}, nil, nil
		wakeup.Send(s.ready)
	}
}

// Flush passes up to two messages to the send callback: one with queued packets, and one with tunnel data from the
// journal. The callback must not keep a message. An error ends the session.
func (s *Session) Flush(send func(message []byte) error) error {
	m, err := s.take()
	if m != nil {
		err = send(m.bytes)
		m.release()
	}
	if err != nil {
		return err
	}
	return s.sendKept(send)
}

func (s *Session) take() (*message, error) {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	if len(s.messages) == 0 {
		return nil, s.err
	}
	m := s.messages[0]
	s.messages[0], s.messages = nil, s.messages[1:]
	s.bytes -= len(m.bytes)
	s.stateBytes -= m.stateBytes
	if m.stateBytes > 0 {
		wakeup.Send(s.taken)
	}
	s.relay.queued -= len(m.bytes)
	return m, nil
}
