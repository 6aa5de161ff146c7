package api

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

// Bounds of the commits in flight on a CommitStream.
const (
	maxStreamCommits = 1024
	maxStreamBytes   = 16 << 20
)

// commitStream moves commits from one stream to the node, and their results back.
type commitStream struct {
	service  *service
	caller   consensus.Caller
	refused  func(*event.Error) // see caller.refused
	flow     *flow
	inFlight *inFlight
	limit    answerLimit
	// frame and taken are what flush took last from out and arrivals. They belong to flush.
	frame []byte
	taken []time.Time

	mu sync.Mutex
	// out is the CommitResultFrame to send next. arrivals says when each of its commits came.
	out      []byte
	arrivals []time.Time
	bytes    int // of the commits without a result
}

func addCommitStream(t *table) {
	twoWayStream(t, edriv1connect.EventsCommitStreamProcedure, (*service).commitStream, byCommit.unaudited(perOperation), anyCommitSize)
}

func (s *service) commitStream(ctx context.Context, stream *connect.BidiStream[commitsFrame, resultsFrame]) error {
	limit, err := answerLimitOf(stream.RequestHeader())
	if err != nil {
		return err
	}
	c := &commitStream{service: s, limit: limit, caller: callerOf(ctx).submits(), refused: callerOf(ctx).refused, flow: flowOf(ctx), inFlight: newInFlight(maxStreamCommits)}
	c.inFlight.full = c.full
	return serveDuplex(ctx, s, stream, servedStream{inFlight: c.inFlight, handle: c.submit, flush: c.flush})
}

func (c *commitStream) full() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes+len(c.out) >= maxStreamBytes
}

// identity names a commit in the result of a refusal, which the node does not encode.
type identity struct {
	session, sequence uint64
	size              int
}

// submit hands a frame's commits to the node.
func (c *commitStream) submit(ctx context.Context, frame []byte) error {
	commits, err := wire.SplitCommits(nil, frame)
	if err != nil {
		return invalid(err)
	}
	if err := c.inFlight.admit(ctx, len(commits)); err != nil {
		return err
	}
	arrived := time.Now()
	identities := make([]identity, len(commits))
	size := 0
	for i, b := range commits {
		session, sequence, err := wire.CommitIdentity(b)
		if err != nil {
			return invalid(err)
		}
		if session == 0 || sequence == 0 {
			return event.Errorf(event.CodeInvalid,
				"session %d, sequence %d: a commit in a stream needs both", session, sequence)
		}
		identities[i] = identity{session, sequence, len(b)}
		size += len(b)
		c.service.warnOfRepeatedSteps(ctx, b)
	}
	c.mu.Lock()
	c.bytes += size
	c.mu.Unlock()
	c.flow.count(len(commits)-1, 0) // the frame counts as one
	c.service.metrics.commits.Add(float64(len(commits)))
	c.service.cfg.Node.SubmitAs(c.caller, commits, func(i int, result []byte, err *event.Error) {
		c.refused(err)
		c.done(identities[i], arrived, result, err)
	})
	return nil
}

// done queues a result. It may be called by the goroutine that applies.
func (c *commitStream) done(id identity, arrived time.Time, result []byte, err *event.Error) {
	c.mu.Lock()
	if err != nil {
		open := wire.AppendOpenResult(nil, id.session, id.sequence, event.AppendError(nil, err))
		c.out = wire.AppendFrameResult(c.out, open)
	} else {
		c.out = wire.AppendFrameResult(c.out, c.limit.fitResult(result, id))
	}
	c.arrivals = append(c.arrivals, arrived)
	c.bytes -= id.size
	c.mu.Unlock()
	c.inFlight.finish()
}

// flush sends the queued results and measures their commits. Measuring here costs one reading of the
// clock for a frame, and none in the goroutine that applies.
func (c *commitStream) flush(send func([]byte) error) error {
	if cap(c.taken) > 2*maxStreamCommits {
		c.taken = nil
	}
	c.mu.Lock()
	c.frame, c.out = c.out, reuse(c.frame)
	c.taken, c.arrivals = c.arrivals, c.taken[:0]
	c.mu.Unlock()
	if len(c.frame) == 0 {
		return nil
	}
	if err := sendInParts(c.frame, send); err != nil {
		return err
	}
	now := time.Now()
	for _, arrived := range c.taken {
		c.service.metrics.streamed.Observe(now.Sub(arrived).Seconds())
	}
	return nil
}
