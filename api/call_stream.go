package api

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

type (
	callFrame       = wire.Frame[edriv1.CallFrame]
	callResultFrame = wire.Frame[edriv1.CallResultFrame]
)

// maxCalls is how many calls of a stream are under way; then nothing more is read from it.
const maxCalls = 4096

// callStream has many calls under way for one caller. Each is a Call, with a goroutine of its own.
type callStream struct {
	service *service
	ctx     context.Context // of the calls
	// ready has a token when there are results to send.
	ready chan struct{}
	// slots has a token for each call that is under way.
	slots chan struct{}
	// next hands a call to a goroutine that has finished its last one. A new goroutine would have to
	// grow its stack again.
	next  chan func()
	calls sync.WaitGroup

	mu     sync.Mutex
	out    []byte // the CallResultFrame to send next
	cancel map[uint64]context.CancelFunc
}

func init() {
	twoWayStream(edriv1connect.RequestsCallStreamProcedure, (*service).callStream, byCommit)
}

func (s *service) callStream(ctx context.Context, stream *connect.BidiStream[callFrame, callResultFrame]) error {
	calls, cancel := s.untilStop(ctx)
	defer cancel()
	c := &callStream{service: s, ctx: calls, ready: make(chan struct{}, 1), slots: make(chan struct{}, maxCalls), next: make(chan func()), cancel: map[uint64]context.CancelFunc{}}
	received := make(chan error, 1)
	go func() {
		err := c.receive(stream)
		close(c.next)
		if errors.Is(err, io.EOF) {
			c.calls.Wait()
			err = nil
		}
		received <- err
	}()
	ended, err := c.send(stream, received)
	cancel()
	if !ended {
		stopReading(ctx)
		<-received
	}
	c.calls.Wait()
	return err
}

// receive begins calls until the stream ends. io.EOF: the caller has ended its side.
func (c *callStream) receive(stream *connect.BidiStream[callFrame, callResultFrame]) error {
	for {
		f, err := stream.Receive()
		switch {
		case err != nil:
			return err
		case f.Err != nil:
			return invalid(f.Err)
		}
		calls, cancelled, err := wire.SplitCalls(f.Bytes)
		if err != nil {
			return invalid(err)
		}
		flowOf(c.ctx).count(len(calls)-1, 0) // the frame counts as one
		for _, call := range calls {
			select {
			case c.slots <- struct{}{}:
			case <-c.ctx.Done():
				return c.service.whyEnded(c.ctx.Err())
			}
			c.begin(call)
		}
		c.mu.Lock()
		for _, id := range cancelled {
			if cancel := c.cancel[id]; cancel != nil {
				cancel()
			}
		}
		c.mu.Unlock()
	}
}

func (c *callStream) begin(call wire.Call) {
	ctx, cancel := context.WithCancel(c.ctx)
	c.mu.Lock()
	c.cancel[call.ID] = cancel
	c.mu.Unlock()
	run := func() {
		defer cancel()
		c.answer(ctx, call)
	}
	select {
	case c.next <- run:
	default:
		c.calls.Go(func() {
			run()
			for next := range c.next {
				next()
			}
		})
	}
}

// answer makes a call and queues its result.
func (c *callStream) answer(ctx context.Context, call wire.Call) {
	outcome, err := c.service.callUntil(ctx, &sendFrame{Bytes: call.Body})
	c.mu.Lock()
	if err != nil {
		c.out = wire.AppendCallError(c.out, call.ID, event.AppendError(nil, c.service.failures.public(ctx, err)))
	} else {
		c.out = wire.AppendCallOutcome(c.out, call.ID, outcome.Bytes)
	}
	delete(c.cancel, call.ID)
	c.mu.Unlock()
	<-c.slots
	signal(c.ready)
}

// send writes results until the stream ends. ended says that receive has returned.
func (c *callStream) send(stream *connect.BidiStream[callFrame, callResultFrame], received chan error) (ended bool, err error) {
	var frame []byte
	for {
		runtime.Gosched() // so that more gets ready for the same frame
		c.mu.Lock()
		frame, c.out = c.out, bounded(frame)[:0]
		c.mu.Unlock()
		if len(frame) > 0 {
			if err := stream.Send(&callResultFrame{Bytes: frame}); err != nil {
				return ended, err
			}
			continue
		}
		if ended {
			return true, err
		}
		select {
		case <-c.ready:
		case err = <-received:
			ended = true // with all results in out
			if err != nil {
				return true, err
			}
		case <-c.service.cfg.Lifetime.Done():
			return false, event.Errorf(event.CodeUnavailable, "the node is stopping")
		case <-c.ctx.Done():
			return false, c.ctx.Err()
		}
	}
}
