package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
)

// stream is one CommitStream of a lane.
type stream struct {
	lane  *lane
	abort context.CancelCauseFunc
	// moved gets the leader's URL when another node leads. leader keeps it for the sender.
	moved  chan string
	leader string

	// These belong to accept until the stream has ended.
	results  [][]byte
	scratch  wire.CommitResult
	progress bool         // a result was final
	refusal  *event.Error // the first result that asks for another stream
}

// stream moves commits and results over one stream to n until it ends. It always returns why.
func (l *lane) stream(ctx context.Context, n *server) (progress bool, _ failure) {
	ctx, abort := context.WithCancelCause(ctx)
	s := &stream{lane: l, abort: abort, moved: make(chan string, 1)}
	var watching sync.WaitGroup
	watching.Go(func() {
		s.moved <- l.watch(ctx, n)
		wakeup.Send(l.wake)
	})
	callCtx, unsent := l.client.watchConnection(ctx)
	err := duplex.Run(ctx, abort, eventsCommitStream.open(callCtx, n), duplex.User{
		Take: func(dst []byte) ([]byte, bool) { return duplex.IfAny(l.take(dst)) },
		Wake: l.wake, Idle: s.followLeader, Accept: s.accept,
		Watch: silenceWatch{n, l.client.silenceAfter, func() bool { return !l.drained() }, &l.patience}.watch,
	})
	watching.Wait()
	if unsent() {
		l.unsent()
	}
	if s.refusal != nil {
		return s.progress, failure{n, s.refusal, true}
	}
	return s.progress, failure{n, streamEnd(err), false}
}

// followLeader aborts the stream if another node leads, once all results have come.
func (s *stream) followLeader() (done bool) {
	select {
	case s.leader = <-s.moved:
		s.lane.drain()
	default:
	}
	if s.leader != "" && s.lane.drained() {
		s.abort(event.Errorf(event.CodeUnavailable, "%s leads now", s.leader))
	}
	return false
}

// accept settles commits by their results.
func (s *stream) accept(frame []byte) (err error) {
	if s.results, err = wire.SplitResults(s.results[:0], frame); err != nil {
		return event.Errorf(event.CodeUnavailable, "decode results: %v", err)
	}
	progress, again := s.lane.resolve(s.results, &s.scratch)
	s.progress = s.progress || progress
	if s.refusal == nil {
		s.refusal = again
	}
	if s.refusal != nil && !s.lane.hearsOut() {
		return s.refusal
	}
	return nil
}
