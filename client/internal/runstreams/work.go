package runstreams

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/seen"
)

type (
	workFrame   = wire.Frame[edriv1.WorkRequest]
	workedFrame = wire.Frame[edriv1.WorkResponse]
)

const workflowsWork nodes.TwoWay[workFrame, workedFrame] = rpcnames.WorkflowsWorkProcedure

// workSession is a worker's stream to the leader. Send queues a reply, and the stream's sender writes the queue in
// frames of up to sending.MaxFrame bytes. A larger reply gets its own frame, and Send refuses a reply that is too large
// for a commit. So no frame exceeds the node's size limit.
type workSession struct {
	cluster *nodes.Cluster
	server  *nodes.Server
	life    context.Context
	abort   context.CancelCauseFunc
	wake    chan struct{}
	// This channel carries the leader's messages to Receive. It also carries the errors for replies that the client
	// could not encode.
	received chan []run.Message
	ended    chan error // holds the error that ended the stream; capacity 1

	mu      sync.Mutex
	queue   [][]byte // each item holds encoded WorkRequest fields that must be sent in the same frame
	alive   bool
	closing bool
	late    *time.Timer // aborts a graceful end if the queue cannot be written in time
}

// OpenWork connects a worker to the leader. Client.Work states the contract.
func OpenWork(ctx context.Context, c *nodes.Cluster, w run.Worker) (run.Session, error) {
	if c.Life.Err() != nil {
		return nil, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "worker not connected"), rpcerr.ErrClosed)
	}
	if err := c.CheckVersion(ctx); err != nil {
		return nil, err
	}
	n, epoch, failed := c.Locate(ctx)
	if failed == nil {
		failed = revisions.CheckEpoch(w.Epoch, epoch)
	}
	if failed != nil {
		return nil, failed
	}
	hello, err := runwire.Hello(w)
	if err != nil {
		return nil, err
	}
	life, abort := context.WithCancelCause(ctx)
	unlink := context.AfterFunc(c.Life, func() { abort(nil) })
	s := &workSession{
		cluster: c, server: n, life: life, abort: abort, wake: make(chan struct{}, 1),
		received: make(chan []run.Message), ended: make(chan error, 1),
	}
	end := func(err error) error {
		unlink()
		abort(nil)
		failed := rpcerr.From(err)
		c.Failed(n, failed, rpcerr.Answered(err))
		return failed
	}
	conn := workflowsWork.Open(life, n)
	if err := conn.Send(&workFrame{Bytes: hello}); err != nil {
		return nil, end(err)
	}
	go func() {
		s.ended <- end(duplex.Run(life, abort, conn, duplex.User{
			Take: s.take, Wake: s.wake, Idle: s.drained, Accept: s.accept,
			// A worker always waits for new runs, so always watch its stream for silence.
			Watch: nodes.SilenceWatch{Server: n, Interval: c.SilenceAfter, Owes: func() bool { return true }}.Watch,
		}))
	}()
	return s, nil
}

// drained reports whether the worker is shutting down gracefully and has sent all its replies.
func (s *workSession) drained() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.late != nil && len(s.queue) == 0 && s.late.Stop()
}

// take appends the next frame to dst. An empty frame tells the leader that the worker is alive, and the leader
// answers it.
func (s *workSession) take(dst []byte) (frame []byte, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.alive {
		s.alive = false
		return dst, true
	}
	n := 0
	for ; n < len(s.queue) && (n == 0 || len(dst)+len(s.queue[n]) <= sending.MaxFrame); n++ {
		dst = append(dst, s.queue[n]...)
	}
	clear(s.queue[:n])
	if s.queue = s.queue[n:]; len(s.queue) == 0 {
		s.queue = nil
	}
	return dst, len(dst) > 0
}

// Receive implements run.Session.
func (s *workSession) Receive() ([]run.Message, error) {
	select {
	case messages := <-s.received:
		return messages, nil
	case err := <-s.ended:
		s.ended <- err
		return nil, err
	}
}

// accept hands the leader's messages to Receive.
func (s *workSession) accept(frame []byte) error {
	messages, err := runwire.Decode(frame)
	if err != nil {
		return event.Errorf(event.CodeUnavailable, "decode what the leader says: %v", err)
	}
	if len(messages) == 0 {
		return s.put([]run.Message{{}})
	}
	s.cluster.Wrote(s.server) // a step may read the effects of the step before it
	return s.put(messages)
}

// put passes messages to the method Receive. It blocks until Receive takes them or the session ends.
func (s *workSession) put(messages []run.Message) error {
	select {
	case s.received <- messages:
		return nil
	case <-s.life.Done():
		return event.Errorf(event.CodeUnavailable, "the session has ended")
	}
}

// Send implements run.Session.
func (s *workSession) Send(r run.Reply) {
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
	wakeup.Send(s.wake)
}

// MovedTo implements run.RevisionGuard.
func (s *workSession) MovedTo() event.Epoch { return s.cluster.Epochs.MovedTo() }

// CheckRevisions implements run.RevisionGuard.
func (s *workSession) CheckRevisions(known *seen.Revisions, effects *effect.Effects) *event.Error {
	if !s.cluster.Epochs.Moved() {
		return nil
	}
	ops, _ := runwire.EncodeEffects(effects) // Send refuses effects that cannot be encoded
	refusal, _ := errors.AsType[*event.Error](s.cluster.Epochs.CheckEffects(known, ops...))
	return refusal
}

// refuse handles a worker's reply that cannot be encoded. If the reply commits a run's progress (r.Advance), the
// worker gets an error as if the cluster had refused the commit. For any other reply, refuse only logs the error.
func (s *workSession) refuse(r run.Reply, err error) {
	if r.Advance == nil {
		s.cluster.Logger.Error("a worker's reply cannot be sent", "error", err)
		return
	}
	failed := event.Errorf(event.CodeInvalid, "%v", err)
	if own, ok := errors.AsType[*event.Error](err); ok {
		failed = own
	}
	told := run.Advanced{Number: r.Advance.Number, Advance: r.Advance.Advance, Err: failed}
	go func() { _ = s.put([]run.Message{{Advanced: &told}}) }() // Send must not block
}

// Close implements run.Session.
func (s *workSession) Close(graceful bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return
	}
	s.closing = true
	if !graceful {
		s.abort(nil)
		return
	}
	s.late = time.AfterFunc(sending.Farewell, func() { s.abort(nil) })
	wakeup.Send(s.wake)
}
