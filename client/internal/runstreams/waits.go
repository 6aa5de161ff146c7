package runstreams

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const workflowsWaitMany nodes.TwoWay[waitsFrame, outcomesFrame] = rpcnames.WorkflowsWaitManyProcedure

type (
	waitsFrame    = wire.Frame[edriv1.WaitRunsRequest]
	outcomesFrame = wire.Frame[edriv1.RunOutcomes]
)

// WaitStream is one stream of the WaitMany procedure.
type WaitStream struct {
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

// OpenWaits opens a stream to server n, which lasts until it breaks or ctx ends.
func OpenWaits(ctx context.Context, c *nodes.Cluster, n *nodes.Server) *WaitStream {
	ctx, abort := context.WithCancelCause(ctx)
	s := &WaitStream{wake: make(chan struct{}, 1), waits: map[uint64]chan waited{}}
	go func() {
		s.end(duplex.Run(ctx, abort, workflowsWaitMany.Open(ctx, n), duplex.User{
			Take: s.take, Wake: s.wake, Accept: s.accept,
			Watch: nodes.SilenceWatch{Server: n, Interval: c.SilenceAfter, Owes: s.owed}.Watch,
		}))
	}()
	return s
}

// Ended reports whether the stream has ended.
func (s *WaitStream) Ended() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err != nil
}

// Wait returns the outcome of a run when that run ends. It fails if the stream or ctx ends first.
func (s *WaitStream) Wait(ctx context.Context, run run.RunID) (*edriv1.RunOutcome, error) {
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

func (s *WaitStream) owed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waits) > 0
}

func (s *WaitStream) take(dst []byte) ([]byte, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return sending.TakeFrame(&s.out, dst)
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
func (s *WaitStream) accept(frame []byte) error {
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
func (s *WaitStream) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = rpcerr.From(err)
	for _, done := range s.waits {
		done <- waited{err: s.err}
	}
	clear(s.waits)
}
