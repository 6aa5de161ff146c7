package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
)

// stream is one open CommitStream RPC, which sends the commits of one queue (lane) and receives their results.
type stream struct {
	lane  *lane
	abort context.CancelCauseFunc
	// When another node becomes leader, its URL arrives on this channel. The sending goroutine then stores the URL in
	// the next field.
	moved  chan string
	leader string

	// Only the method accept uses these fields until the stream has ended.
	results  [][]byte
	scratch  wire.CommitResult
	progress bool         // at least one commit got its final result
	refusal  *event.Error // the first error that requires a retry on another stream
}

// stream sends commits to n and receives their results until the stream ends. It always returns the reason why the
// stream ended.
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

// followLeader prepares the move to a new leader, if there is one. It stops sending commits, and aborts the stream once
// all outstanding results have arrived.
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

// accept decodes a frame of results, and finishes the commits that they belong to.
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
