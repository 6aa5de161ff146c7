package client

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	runwire "github.com/edri-io/edri/workflows/wire"
)

type (
	waitsFrame    = wire.Frame[edriv1.WaitRunsRequest]
	outcomesFrame = wire.Frame[edriv1.RunOutcomes]
)

// RunWaiter waits for many runs over one stream. That is cheaper than WaitRun, which makes one
// request for each run.
type RunWaiter struct {
	client *Client
	ctx    context.Context          // ends when the waiter or its client is closed
	cancel *context.CancelCauseFunc // a pointer keeps RunWaiter comparable

	mu     sync.Mutex
	stream *waitStream // nil until the first wait
}

// waitStream is one stream of the WaitMany procedure.
type waitStream struct {
	wake chan struct{} // wakes the sender when there is something to send

	mu    sync.Mutex
	tags  uint64
	out   []byte                 // the WaitRunsRequest to send next
	waits map[uint64]chan waited // result channels by the id (tag) of each wait, each with capacity 1
	err   *event.Error           // why the stream ended; nil while it is open
}

type waited struct {
	outcome *edriv1.RunOutcome
	err     *event.Error
}

// RunWaiter returns a new waiter. Close it after use.
func (c *Client) RunWaiter() *RunWaiter {
	ctx, cancel := context.WithCancelCause(c.ctx)
	return &RunWaiter{client: c, ctx: ctx, cancel: &cancel}
}

// Wait works like Client.WaitRun.
func (w *RunWaiter) Wait(ctx context.Context, run RunID) (RunOutcome, error) {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(w.ctx, cancel)()
	var m *edriv1.RunOutcome
	err := w.client.await(waiting, w.client.servers.towardsLeader, func(ctx context.Context, n *server) error {
		s, err := w.open(n)
		if err == nil {
			m, err = s.wait(ctx, run)
		}
		if w.ctx.Err() != nil {
			// Cancel now, since AfterFunc may not have run yet. Otherwise Client.await would record a node failure.
			cancel()
		}
		return err
	})
	if err != nil && w.ctx.Err() != nil {
		return RunOutcome{}, withCause(event.Errorf(event.CodeUnavailable, "cannot wait for the run"), ErrClosed)
	}
	if err != nil {
		return RunOutcome{}, notEnded(ctx, run, err)
	}
	return newOutcomeOf(run.ID, m)
}

// Close ends the waits that are under way. These waits and all later waits return an error that wraps ErrClosed.
func (w *RunWaiter) Close() { (*w.cancel)(ErrClosed) }

// open returns the current stream. If no stream is open, it opens a stream to n.
func (w *RunWaiter) open(n *server) (*waitStream, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return nil, ErrClosed
	}
	if w.stream != nil && !w.stream.ended() {
		return w.stream, nil
	}
	ctx, abort := context.WithCancelCause(w.ctx)
	s := &waitStream{wake: make(chan struct{}, 1), waits: map[uint64]chan waited{}}
	w.stream = s
	go func() {
		s.end(duplex.Run(ctx, abort, workflowsWaitMany.open(ctx, n), duplex.User{
			Take: s.take, Wake: s.wake, Accept: s.accept,
			Watch: silenceWatch{server: n, look: w.client.silenceAfter, owes: s.owed}.watch,
		}))
	}()
	return s, nil
}

func (s *waitStream) ended() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err != nil
}

func (s *waitStream) wait(ctx context.Context, run RunID) (*edriv1.RunOutcome, error) {
	done := make(chan waited, 1)
	s.mu.Lock()
	if s.err != nil {
		s.mu.Unlock()
		return nil, s.err
	}
	s.tags++
	tag := s.tags
	request, err := wire.Binary{}.Marshal(&edriv1.WaitRunRequest{Id: run.ID, Number: run.Number, Tag: tag})
	if err != nil {
		s.mu.Unlock()
		// Return the same error as WaitRun does for a request that cannot be encoded.
		return nil, connect.NewError(connect.CodeInternal, fmt.Errorf("marshal message: %w", err))
	}
	s.waits[tag] = done
	s.out = wire.AppendMessage(s.out, 1, request)
	s.mu.Unlock()
	wakeup.Send(s.wake)
	select {
	case got := <-done:
		if got.err != nil {
			return nil, got.err
		}
		if got.outcome.Status == edriv1.RunStatus_RUN_STATUS_UNSPECIFIED {
			return nil, waitError(got.outcome)
		}
		return got.outcome, nil
	case <-ctx.Done():
		s.mu.Lock()
		delete(s.waits, tag)
		s.mu.Unlock()
		return nil, ctx.Err()
	}
}

func (s *waitStream) owed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waits) > 0
}

func (s *waitStream) take(dst []byte) ([]byte, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return takeFrame(&s.out, dst)
}

// waitError returns the error with which the cluster refused to wait for a run.
func waitError(m *edriv1.RunOutcome) error {
	e, err := runwire.ParseError(m.Error)
	if err != nil || e == nil {
		return errors.Join(err, event.Errorf(event.CodeInternal, "the outcome of a run is empty"))
	}
	return event.Errorf(event.Code(e.Type[len("edri."):]), "%s", e.Message)
}

// accept passes each outcome in a frame to the caller that waits for it.
func (s *waitStream) accept(frame []byte) error {
	var m edriv1.RunOutcomes
	if err := proto.Unmarshal(frame, &m); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range m.Outcomes {
		if done := s.waits[o.Tag]; done != nil {
			delete(s.waits, o.Tag)
			done <- waited{outcome: o}
		}
	}
	return nil
}

// end fails the waits of a stream that has ended.
func (s *waitStream) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = fromRPC(err)
	for _, done := range s.waits {
		done <- waited{err: s.err}
	}
	clear(s.waits)
}
