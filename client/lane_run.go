package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// leaveTimeout bounds the closing of a session when the client is closed.
const leaveTimeout = 300 * time.Millisecond

// run sends the queued commits to the cluster until the queue is stopped, and opens a new stream after each failure.
func (l *lane) run() {
	pause := l.client.newBackoff(maxWriteWait)
	for {
		for l.idle() {
			select {
			case <-l.ctx.Done():
				l.close(ErrClosed)
				return
			case <-l.wake:
			}
			pause.succeeded() // idle time must not count toward GiveUpAfter
		}
		progress, f := l.serve(l.ctx)
		if l.ctx.Err() != nil {
			l.leave()
			l.close(ErrClosed)
			return
		}
		err := l.broke(progress, f)
		if progress {
			pause.succeeded()
		}
		l.client.cfg.Logger.Debug("commit stream ended", "producer", l.producer, "error", f.err)
		if again := retryable(err.Code) || needsNewSession(err.Code); again && pause.pause(l.ctx, err) {
			continue
		}
		if l.ctx.Err() == nil {
			l.fail(err)
			pause.succeeded()
		}
	}
}

// broke records why a stream ended. It returns the most informative error of the recent attempts, from which the
// caller decides whether to retry.
func (l *lane) broke(progress bool, f failure) *event.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if progress {
		l.tried = tries{}
	} else {
		l.tried.failed(l.ctx, f)
	}
	return l.tried.explain(f.err)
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
	_, err := eventsCommit.call(ctx, n, &commitFrame{Bytes: commit})
	l.client.cfg.Logger.Debug("session closed", "session", head.Session, "error", err)
}

// needsNewSession reports whether the error only ends the commit session, so that the client can continue with a new
// session.
func needsNewSession(code event.Code) bool {
	return code == event.CodeSessionExpired || code == event.CodeEpochChanged ||
		code == event.CodeOutcomeUnknown
}

// serve finds the leader, opens the session if there is none, and sends commits and receives results until the stream
// breaks. The result f says why the stream broke.
func (l *lane) serve(ctx context.Context) (progress bool, f failure) {
	n, epoch, err := l.client.locate(ctx)
	if err != nil {
		return false, failure{n, err, false}
	}
	if err := l.open(ctx, n, epoch); err != nil {
		e := fromRPC(err)
		l.client.lost(n, e, answered(err))
		return false, failure{n, e, answered(err)}
	}
	l.rewind(n)
	progress, f = l.stream(ctx, n)
	l.client.lost(n, f.err, f.answered)
	return progress, f
}

// open opens a session at server n, unless this queue of commits already has one. The cluster uses the session to
// recognize resent commits.
func (l *lane) open(ctx context.Context, n *server, epoch []byte) error {
	l.mu.Lock()
	session := l.session
	l.located = epochOf(epoch)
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
	opened, err := n.openSession(ctx, l.patienceNow(), epoch, op)
	if err != nil {
		if fromRPC(err).Code == event.CodeDeadlineExceeded {
			l.growPatience() // allow more time, or each retry would leak a session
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

func (n *server) openSession(ctx context.Context, patience time.Duration, epoch, op []byte) (wire.OpResult, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	commit := wire.AppendCommit(nil, &wire.CommitHead{Epoch: epoch}, op)
	response, err := eventsCommit.call(ctx, n, &commitFrame{Bytes: commit})
	if err != nil {
		return wire.OpResult{}, err
	}
	var result wire.CommitResult
	if err := result.Decode(response.Bytes); err != nil || len(result.Ops) != 1 || result.Ops[0].Session == 0 {
		return wire.OpResult{}, event.Errorf(event.CodeInternal, "open session: the answer has no session")
	}
	return result.Ops[0], nil
}
