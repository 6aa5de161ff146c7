package client

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// Each of these types holds an RPC message in its encoded form.
type (
	commitFrame       = wire.Frame[edriv1.Commit]
	commitResultFrame = wire.Frame[edriv1.CommitResult]
	commitsFrame      = wire.Frame[edriv1.CommitFrame]
	resultsFrame      = wire.Frame[edriv1.CommitResultFrame]
)

const (
	eventsCommit       nodes.Unary[commitFrame, commitResultFrame] = rpcnames.EventsCommitProcedure
	eventsCommitStream nodes.TwoWay[commitsFrame, resultsFrame]    = rpcnames.EventsCommitStreamProcedure
)

// leaveTimeout bounds the closing of a session when the client is closed.
const leaveTimeout = 300 * time.Millisecond

// run sends the queued commits to the cluster until the queue is stopped, and opens a new stream after each failure.
func (l *lane) run() {
	pause := l.cluster.NewBackoff(nodes.MaxWriteWait)
	for {
		for l.idle() {
			select {
			case <-l.ctx.Done():
				l.close(ErrClosed)
				return
			case <-l.wake:
			}
			pause.Succeeded() // idle time must not count toward GiveUpAfter
		}
		progress, f := l.serve(l.ctx)
		if l.ctx.Err() != nil {
			l.leave()
			l.close(ErrClosed)
			return
		}
		err := l.broke(progress, f)
		if progress {
			pause.Succeeded()
		}
		l.cluster.Logger.Debug("commit stream ended", "producer", l.producer, "error", f.Err)
		if again := rpcerr.Retryable(err.Code) || rpcerr.NeedsNewSession(err.Code); again && pause.Pause(l.ctx, err) {
			continue
		}
		if l.ctx.Err() == nil {
			l.fail(err)
			pause.Succeeded()
		}
	}
}

// broke records why a stream ended. It returns the most informative error of the recent attempts, from which the
// caller decides whether to retry.
func (l *lane) broke(progress bool, f nodes.Failure) *event.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if progress {
		l.tried = nodes.Tries{}
	} else {
		l.tried.Failed(l.ctx, f)
	}
	return l.tried.Explain(f.Err)
}

// leave makes one attempt to close the commit session, so that the cluster does not keep the session until it
// expires. It does nothing for a producer, or if commits are still pending.
func (l *lane) leave() {
	l.mu.Lock()
	n, head := l.server, wire.CommitHead{Epoch: l.epoch, Session: l.session, Sequence: l.next, AckedThrough: l.acked}
	busy := len(l.queue) > 0 || l.session == 0 || l.producer != ""
	l.mu.Unlock()
	if busy || n == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(l.ctx), leaveTimeout)
	defer cancel()
	commit := wire.AppendCommit(nil, &head, wire.AppendCloseSessionOp(nil))
	_, err := eventsCommit.Call(ctx, n, &commitFrame{Bytes: commit})
	l.cluster.Logger.Debug("session closed", "session", head.Session, "error", err)
}

// serve finds the leader, opens the session if there is none, and sends commits and receives results until the stream
// breaks. The result f says why the stream broke.
func (l *lane) serve(ctx context.Context) (progress bool, f nodes.Failure) {
	n, epoch, err := l.cluster.Locate(ctx)
	if err != nil {
		return false, nodes.Failure{Server: n, Err: err, Answered: false}
	}
	if err := l.open(ctx, n, epoch); err != nil {
		e := rpcerr.From(err)
		l.cluster.Failed(n, e, rpcerr.Answered(err))
		return false, nodes.Failure{Server: n, Err: e, Answered: rpcerr.Answered(err)}
	}
	l.rewind(n)
	progress, f = l.stream(ctx, n)
	l.cluster.Failed(n, f.Err, f.Answered)
	return progress, f
}

// open opens a session at server n, unless this queue of commits already has one. The cluster uses the session to
// recognize resent commits.
func (l *lane) open(ctx context.Context, n *nodes.Server, epoch []byte) error {
	l.mu.Lock()
	session := l.session
	l.located = revisions.EpochOf(epoch)
	l.mu.Unlock()
	if session != 0 {
		return nil
	}
	op := wire.AppendOpenSessionOp(nil)
	if l.producer != "" {
		op = wire.AppendOpenProducerOp(nil, l.producer)
	}
	// This commit has no session, so a retry executes it again. That is harmless: an extra session stays idle until it
	// expires, and opening a producer is idempotent.
	opened, err := openSession(n, ctx, l.PatienceNow(), epoch, op)
	if err != nil {
		if rpcerr.From(err).Code == event.CodeDeadlineExceeded {
			l.GrowPatience() // allow more time, or each retry would leak a session
		}
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dead != nil {
		return event.Errorf(event.CodeUnavailable, "lane is closed")
	}
	l.epoch, l.session = epoch, opened.Session
	l.startAt = opened.LastSequence
	l.next, l.acked = opened.LastSequence+1, opened.LastSequence
	if l.producer != "" {
		close(l.opened)
	}
	return nil
}

func openSession(n *nodes.Server, ctx context.Context, patience time.Duration, epoch, op []byte) (wire.OpResult, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	commit := wire.AppendCommit(nil, &wire.CommitHead{Epoch: epoch}, op)
	response, err := eventsCommit.Call(ctx, n, &commitFrame{Bytes: commit})
	if err != nil {
		return wire.OpResult{}, err
	}
	var result wire.CommitResult
	if err := result.Decode(response.Bytes); err != nil || len(result.Ops) != 1 || result.Ops[0].Session == 0 {
		return wire.OpResult{}, event.Errorf(event.CodeInternal, "open session: the answer has no session")
	}
	return result.Ops[0], nil
}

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
func (l *lane) stream(ctx context.Context, n *nodes.Server) (progress bool, _ nodes.Failure) {
	ctx, abort := context.WithCancelCause(ctx)
	s := &stream{lane: l, abort: abort, moved: make(chan string, 1)}
	var watching sync.WaitGroup
	watching.Go(func() {
		s.moved <- l.watch(ctx, n)
		wakeup.Send(l.wake)
	})
	callCtx, unsent := l.cluster.WatchConnection(ctx)
	err := duplex.Run(ctx, abort, eventsCommitStream.Open(callCtx, n), duplex.User{
		Take: func(dst []byte) ([]byte, bool) { return duplex.IfAny(l.take(dst)) },
		Wake: l.wake, Idle: s.followLeader, Accept: s.accept,
		Watch: nodes.SilenceWatch{Server: n, Interval: l.cluster.SilenceAfter, Owes: func() bool { return !l.drained() }, Patience: &l.Patience}.Watch,
	})
	watching.Wait()
	if unsent() {
		l.unsent()
	}
	if s.refusal != nil {
		return s.progress, nodes.Failure{Server: n, Err: s.refusal, Answered: true}
	}
	return s.progress, nodes.Failure{Server: n, Err: rpcerr.StreamEnd(err), Answered: false}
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

// watch waits until a reachable node other than n leads, and returns that node's URL. It returns "" when
// ctx ends.
func (l *lane) watch(ctx context.Context, n *nodes.Server) string {
	looks := timing.Backoff{First: l.cluster.WatchEvery, Max: nodes.MaxWatch}
	seen := l.sequence()
	for {
		if timing.Sleep(ctx, looks.Pause()) != nil {
			return ""
		}
		now := l.sequence()
		if now == seen {
			continue // no commit was sent since the last check
		}
		seen = now
		status, err := n.AskStatus(ctx)
		if err != nil || l.cluster.Servers.Adopt(n, status) != nil {
			continue // the commit stream detects a failed node by itself
		}
		leader := l.cluster.Servers.Named(status.LeaderUrl)
		if leader == nil || leader.URL == n.URL {
			continue
		}
		if _, err := l.cluster.Consult(ctx, leader); err == nil {
			return leader.URL
		}
		looks.Next()
	}
}
