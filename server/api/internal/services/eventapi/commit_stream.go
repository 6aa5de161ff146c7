package eventapi

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/workflowapi"
)

type (
	commitsFrame = wire.Frame[edriv1.CommitFrame]
	resultsFrame = wire.Frame[edriv1.CommitResultFrame]
)

// Bounds of the commits in flight on a CommitStream.
const (
	MaxStreamCommits = 1024
	maxStreamBytes   = 16 << 20
)

// commitStream moves commits from one stream to the node, and their results back.
type commitStream struct {
	service  *backend.Service
	caller   consensus.Caller
	refused  func(*event.Error) // see caller.refused
	flow     *auth.Flow
	inFlight *rpc.InFlight
	limit    rpc.AnswerLimit
	// frame and taken are what flush took last from out and arrivals. They belong to flush.
	frame []byte
	taken []time.Time

	mu sync.Mutex
	// out is the CommitResultFrame to send next. arrivals says when each of its commits came.
	out      []byte
	arrivals []time.Time
	bytes    int // of the commits without a result
}

func registerCommitStream(t *rpc.Table) {
	rpc.TwoWayStream(t, rpcnames.EventsCommitStreamProcedure, serveCommitStream, auth.ByCommit.Unaudited(auth.PerOperation), rpc.AnyCommitSize)
}

func serveCommitStream(ctx context.Context, s *backend.Service, stream *connect.BidiStream[commitsFrame, resultsFrame]) error {
	limit, err := rpc.AnswerLimitOf(stream.RequestHeader())
	if err != nil {
		return err
	}
	c := &commitStream{service: s, limit: limit, caller: auth.CallerOf(ctx).Submits(), refused: auth.CallerOf(ctx).Refused, flow: auth.FlowOf(ctx), inFlight: rpc.NewInFlight(MaxStreamCommits)}
	c.inFlight.Full = c.full
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{InFlight: c.inFlight, Handle: c.submit, Flush: c.flush})
}

func (c *commitStream) full() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes+len(c.out) >= maxStreamBytes
}

// submit hands a frame's commits to the node.
func (c *commitStream) submit(ctx context.Context, frame []byte) error {
	commits, err := wire.SplitCommits(nil, frame)
	if err != nil {
		return apierror.Invalid(err)
	}
	if err := c.inFlight.Admit(ctx, len(commits)); err != nil {
		return err
	}
	arrived := time.Now()
	identities := make([]rpc.CommitID, len(commits))
	size := 0
	for i, b := range commits {
		session, sequence, err := wire.CommitIdentity(b)
		if err != nil {
			return apierror.Invalid(err)
		}
		if session == 0 || sequence == 0 {
			return event.Errorf(event.CodeInvalid,
				"session %d, sequence %d: a commit in a stream needs both", session, sequence)
		}
		identities[i] = rpc.CommitID{Session: session, Sequence: sequence, Size: len(b)}
		size += len(b)
	}
	c.mu.Lock()
	c.bytes += size
	c.mu.Unlock()
	c.flow.Count(len(commits)-1, 0) // the frame counts as one
	c.service.Metrics.Commits.Add(float64(len(commits)))
	c.service.Submit(c.caller, commits, workflowapi.GateRepairs(ctx, c.service), func(i int, result []byte, err *event.Error) {
		c.refused(err)
		c.done(identities[i], arrived, result, err)
	})
	return nil
}

// done queues a result. It may be called by the goroutine that applies.
func (c *commitStream) done(id rpc.CommitID, arrived time.Time, result []byte, err *event.Error) {
	c.mu.Lock()
	if err != nil {
		open := wire.AppendOpenResult(nil, id.Session, id.Sequence, errorwire.Append(nil, err))
		c.out = wire.AppendFrameResult(c.out, open)
	} else {
		c.out = wire.AppendFrameResult(c.out, c.limit.FitResult(result, id))
	}
	c.arrivals = append(c.arrivals, arrived)
	c.bytes -= id.Size
	c.mu.Unlock()
	c.inFlight.Finish()
}

// flush sends the queued results and measures their commits. Measuring here costs one reading of the
// clock for a frame, and none in the goroutine that applies.
func (c *commitStream) flush(send func([]byte) error) error {
	if cap(c.taken) > 2*MaxStreamCommits {
		c.taken = nil
	}
	c.mu.Lock()
	c.frame, c.out = c.out, rpc.Reuse(c.frame)
	c.taken, c.arrivals = c.arrivals, c.taken[:0]
	c.mu.Unlock()
	if len(c.frame) == 0 {
		return nil
	}
	if err := rpc.SendInParts(c.frame, send); err != nil {
		return err
	}
	now := time.Now()
	for _, arrived := range c.taken {
		c.service.Metrics.Streamed.Observe(now.Sub(arrived).Seconds())
	}
	return nil
}
