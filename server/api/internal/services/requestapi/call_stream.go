package requestapi

import (
	"context"
	"sync"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	callFrame       = wire.Frame[edriv1.CallFrame]
	callResultFrame = wire.Frame[edriv1.CallResultFrame]
)

// maxCalls bounds the requests in flight on a CallStream.
const maxCalls = 4096

// callStream runs many calls for one caller. Each is a Call, with a goroutine of its own.
type callStream struct {
	service  *backend.Service
	inFlight *rpc.InFlight
	limit    rpc.AnswerLimit
	// next hands a call to a goroutine that has finished its last one. A new goroutine would have to
	// grow its stack again.
	next  chan func()
	calls sync.WaitGroup
	frame []byte // what flush took last from out

	mu     sync.Mutex
	out    []byte // the CallResultFrame to send next
	cancel map[uint64]context.CancelFunc
}

func registerCallStream(t *rpc.Table) {
	rpc.TwoWayStream(t, rpcnames.RequestsCallStreamProcedure, serveCallStream, auth.ByCommit.Unaudited(auth.DailyWork), rpc.AnyCommitSize)
}

func serveCallStream(ctx context.Context, s *backend.Service, stream *connect.BidiStream[callFrame, callResultFrame]) error {
	limit, err := rpc.AnswerLimitOf(stream.RequestHeader())
	if err != nil {
		return err
	}
	c := &callStream{service: s, limit: limit, inFlight: rpc.NewInFlight(maxCalls), next: make(chan func()), cancel: map[uint64]context.CancelFunc{}}
	defer c.calls.Wait()
	defer close(c.next)
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{InFlight: c.inFlight, Handle: c.handle, Flush: c.flush})
}

// handle begins and cancels the calls that a frame names.
func (c *callStream) handle(ctx context.Context, frame []byte) error {
	calls, cancelled, err := wire.SplitCalls(frame)
	if err != nil {
		return apierror.Invalid(err)
	}
	auth.FlowOf(ctx).Count(len(calls)-1, 0) // the frame counts as one
	for _, call := range calls {
		if err := c.inFlight.Admit(ctx, 1); err != nil {
			return err
		}
		c.begin(ctx, call)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range cancelled {
		if cancel := c.cancel[id]; cancel != nil {
			cancel()
		}
	}
	return nil
}

func (c *callStream) begin(ctx context.Context, call wire.Call) {
	ctx, cancel := context.WithCancel(ctx)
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
	outcome, err := callUntil(ctx, c.service, &sendFrame{Bytes: call.Body})
	if err == nil {
		err = c.limit.Fit(outcome, true)
	}
	c.mu.Lock()
	if err != nil {
		c.out = wire.AppendCallError(c.out, call.ID, errorwire.Append(nil, c.service.Failures.Public(ctx, err)))
	} else {
		c.out = wire.AppendCallOutcome(c.out, call.ID, outcome.Bytes)
	}
	delete(c.cancel, call.ID)
	c.mu.Unlock()
	c.inFlight.Finish()
}

func (c *callStream) flush(send func([]byte) error) error {
	c.mu.Lock()
	c.frame, c.out = c.out, rpc.Reuse(c.frame)
	c.mu.Unlock()
	if len(c.frame) == 0 {
		return nil
	}
	return rpc.SendInParts(c.frame, send)
}
