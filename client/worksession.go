package client

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	runwire "github.com/edri-io/edri/workflows/wire"
)

// workSession is a worker's stream to the leader. Send queues a reply, and one goroutine
// writes the queue in frames of maxFrame. A larger reply travels alone, and Send refuses one
// that no commit has room for. So the node can read each frame.
type workSession struct {
	client *Client
	server *server
	conn   *connect.BidiStreamForClient[workFrame, workedFrame]
	life   context.Context
	cancel context.CancelFunc
	wake   chan struct{}
	sent   chan struct{} // closed when the sender has ended
	// received has the leader's messages, and refusals of replies that could not be sent.
	received chan []workflows.Message
	ended    chan error // has room for one: why nothing more is received

	mu      sync.Mutex
	queue   [][]byte // each some encoded fields of a WorkRequest, to be in one frame
	alive   bool
	closing bool
}

// Work implements workflows.Cluster.
func (c *Client) Work(ctx context.Context, w workflows.Worker) (workflows.Session, error) {
	n, epoch, failed := c.locate(ctx)
	if failed == nil {
		failed = checkEpoch(w.Epoch, epoch)
	}
	if failed != nil {
		return nil, failed
	}
	life, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(c.ctx, cancel)
	s := &workSession{
		client: c, server: n, conn: workflowsWork.open(life, n),
		cancel: func() { stop(); cancel() }, wake: make(chan struct{}, 1), sent: make(chan struct{}),
		received: make(chan []workflows.Message), ended: make(chan error, 1),
	}
	s.life = life
	hello, newer, err := runwire.Hello(w)
	if err != nil {
		s.cancel()
		return nil, err
	}
	s.conn.RequestHeader().Set(wire.WorkerHeader, connect.EncodeBinaryHeader(newer))
	if err := s.conn.Send(&workFrame{Bytes: hello}); err != nil {
		s.cancel()
		failed := fromRPC(err)
		c.lost(n, failed, answered(err))
		return nil, failed
	}
	go s.write()
	go s.read()
	return s, nil
}

// write writes the queue until the session ends.
func (s *workSession) write() {
	defer close(s.sent)
	var frame []byte
	for range s.wake {
		runtime.Gosched() // others may be about to add theirs
		for more := true; more; {
			var alive, closing bool
			frame, alive, closing, more = s.take(frame[:0])
			if len(frame) > 0 || alive {
				if s.conn.Send(&workFrame{Bytes: frame}) != nil {
					return // Receive says why
				}
			}
			if closing && !more {
				return
			}
		}
	}
}

// take appends to dst the next frame. more says that replies are left.
func (s *workSession) take(dst []byte) (frame []byte, alive, closing, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for ; n < len(s.queue) && (n == 0 || len(dst)+len(s.queue[n]) <= maxFrame); n++ {
		dst = append(dst, s.queue[n]...)
	}
	clear(s.queue[:n])
	if s.queue = s.queue[n:]; len(s.queue) == 0 {
		s.queue = nil
	}
	alive, s.alive = s.alive, false
	return dst, alive, s.closing, len(s.queue) > 0
}

func (s *workSession) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Receive implements workflows.Session.
func (s *workSession) Receive() ([]workflows.Message, error) {
	select {
	case messages := <-s.received:
		return messages, nil
	case err := <-s.ended:
		s.ended <- err
		return nil, err
	}
}

// read takes the leader's messages until the session ends.
func (s *workSession) read() {
	for {
		messages, err := s.next()
		if err == nil && len(messages) > 0 {
			err = s.put(messages)
		}
		if err != nil {
			s.ended <- err
			return
		}
	}
}

// put gives messages to Receive.
func (s *workSession) put(messages []workflows.Message) error {
	select {
	case s.received <- messages:
		return nil
	case <-s.life.Done():
		return event.Errorf(event.CodeUnavailable, "the session has ended")
	}
}

func (s *workSession) next() ([]workflows.Message, error) {
	frame, err := s.conn.Receive()
	if err != nil {
		failed := fromRPC(err)
		s.client.lost(s.server, failed, answered(err))
		return nil, failed
	}
	messages, err := runwire.Decode(frame.Bytes)
	if err != nil {
		return nil, event.Errorf(event.CodeUnavailable, "decode what the leader says: %v", err)
	}
	return messages, nil
}

// Send implements workflows.Session.
func (s *workSession) Send(r workflows.Reply) {
	b, err := runwire.EncodeReply(r)
	if err != nil {
		s.refuse(r, err)
		return
	}
	s.mu.Lock()
	if len(b) > 0 {
		s.queue = append(s.queue, b)
	}
	s.alive = s.alive || r.Alive
	s.mu.Unlock()
	s.signal()
}

// refuse answers a reply that cannot be encoded, as the cluster would have.
func (s *workSession) refuse(r workflows.Reply, err error) {
	if r.Advance == nil {
		s.client.cfg.Logger.Error("a worker's reply cannot be sent", "error", err)
		return
	}
	failed := event.Errorf(event.CodeInvalid, "%v", err)
	var own *event.Error
	if errors.As(err, &own) {
		failed = own
	}
	told := workflows.Advanced{Number: r.Advance.Number, Advance: r.Advance.Advance, Err: failed}
	go func() { _ = s.put([]workflows.Message{{Advanced: &told}}) }() // Send does not wait
}

// Close implements workflows.Session.
func (s *workSession) Close(graceful bool) {
	s.mu.Lock()
	again := s.closing
	s.closing = true
	s.mu.Unlock()
	if again {
		return
	}
	s.signal()
	if !graceful {
		s.cancel()
		return
	}
	go func() {
		late := time.AfterFunc(farewell, s.cancel)
		defer late.Stop()
		<-s.sent
		_ = s.conn.CloseRequest() // the leader ends the stream
	}()
}
