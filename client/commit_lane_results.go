package client

import (
	"context"
	"slices"
	"sort"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

// resolve passes the server's results to the commits that wait for them. If err is not nil, the caller must open a new
// stream. The boolean result is true if at least one commit got its final result.
func (l *lane) resolve(results [][]byte, r *wire.CommitResult) (progress bool, err *event.Error) {
	l.mu.Lock()
	before := len(l.queue)
	for _, b := range results {
		if bad := r.Decode(b); bad != nil {
			err = event.Errorf(event.CodeUnavailable, "decode result: %v", bad)
			break
		}
		i, ok := l.findLocked(r.Sequence)
		if !ok || r.Session != l.session || l.queue[i].finished {
			continue
		}
		final, again := l.resolveLocked(i, r)
		progress = progress || final
		if err == nil {
			err = again
		}
	}
	if progress {
		l.ResetPatience()
	}
	l.dropLocked()
	room := len(l.queue) < before // an expired session also removes calls from the queue
	if l.draining {
		wakeup.Send(l.wake)
	}
	if err != nil {
		l.draining = true // stop sending, since further commits would have to be resent
	}
	l.mu.Unlock()
	if room {
		l.onRoom()
	}
	return progress, err
}

func (l *lane) findLocked(sequence uint64) (int, bool) {
	i := sort.Search(l.assigned, func(i int) bool { return l.queue[i].last >= sequence })
	return i, i < l.assigned && l.queue[i].last == sequence
}

func (l *lane) resolveLocked(i int, r *wire.CommitResult) (final bool, again *event.Error) {
	c := l.queue[i]
	c.heard = c.sends
	if r.Error == nil {
		result, err := newResult(r)
		l.cluster.WroteAt(l.server, revisions.EpochOf(l.epoch), result.Position)
		sawResult(c.known, revisions.EpochOf(l.epoch), c.ops, result.Results)
		c.finish(result, err)
		return true, nil
	}
	l.cluster.Wrote(nil)
	e := rpcerr.Decode(r.Error)
	if r.Open && e.Code != event.CodeOutcomeUnknown && e.Code != event.CodeDeadlineExceeded {
		c.void++
	}
	switch {
	case e.Code == event.CodeSessionExpired || e.Code == event.CodeEpochChanged:
		l.expireLocked(i, e)
		return false, e
	case rpcerr.Retryable(e.Code) || r.Open && e.Code == event.CodeOutcomeUnknown:
		return false, e
	case r.Open && l.producer != "":
		// Fail the whole producer. The sequence number identifies this commit's operations, so no other commit may
		// use that number.
		c.finish(Result{}, e)
		l.failLocked(e)
		return false, e
	case r.Open:
		if c.mayBeExecuted() {
			// A node with different limits may have accepted an earlier attempt.
			c.settle(Result{}, rpcerr.OutcomeUnknown("the commit may have taken effect, but its retry was refused: "+e.Error(), nil))
		} else {
			c.settle(Result{}, e)
		}
		c.abandoned, l.refused = true, true
		return false, event.Errorf(event.CodeUnavailable, "sequence %d is open: %v", c.last, e)
	case l.producer != "" && (e.Code == event.CodeInvalid || e.Code == event.CodeCompacted):
		// Either another program uses the producer's name with different sequence numbers, or the caller must search
		// more of the history for duplicates and resend the commit. In both cases, the sequence numbers of later
		// commits can never be valid.
		c.finish(Result{}, e)
		l.failLocked(e)
		return false, e
	default:
		c.finish(Result{}, e)
		return true, nil
	}
}

// expireLocked abandons an expired session. The cluster has reported the expiry in its answer to the commit at index i
// of the queue.
//
// An unanswered commit earlier in the queue may have been executed before the session expired. A commit at index i or
// later was not executed on this stream, because a stream's commits are executed in order. But it may have been
// executed if it was also sent on an earlier stream.
func (l *lane) expireLocked(i int, e *event.Error) {
	for j, c := range l.queue[:l.assigned] {
		switch {
		case c.finished:
		case l.producer == "" && !c.abandoned && j >= i && (c.sends == 0 || c.sends == 1 && j < l.sent):
			// This call was never sent, or was sent only on this stream after the session had ended. So it was not
			// executed, and can be resent in a new session.
			c.first, c.last, c.sends, c.void, c.heard = 0, 0, 0, 0, 0
		default:
			c.finish(Result{}, rpcerr.OutcomeUnknown("commit was sent before its session ended: "+e.Error(), nil))
		}
	}
	if l.producer != "" {
		l.failLocked(e)
		return
	}
	l.forgetLocked()
}

// forgetLocked drops the session and the finished calls. The remaining calls will be sent in a new session.
func (l *lane) forgetLocked() {
	l.session, l.next, l.acked, l.sent, l.assigned = 0, 0, 0, 0, 0
	kept := l.queue[:0]
	for _, c := range l.queue {
		if !c.finished {
			kept = append(kept, c)
		} else {
			l.ops -= c.n
			l.bytes -= len(c.ops)
		}
	}
	clear(l.queue[len(kept):])
	l.queue = kept
}

// unsent records that the stream never had a connection, so no node received the calls written to it.
func (l *lane) unsent() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.queue[:l.sent] {
		c.void++
	}
}

// dropLocked removes the finished calls from the front of the queue, and reports whether there were any.
func (l *lane) dropLocked() bool {
	n := 0
	for n < l.assigned && l.queue[n].finished {
		c := l.queue[n]
		l.acked = c.last
		l.ops -= c.n
		l.bytes -= len(c.ops)
		l.queue[n] = nil
		n++
	}
	l.queue = l.queue[n:]
	l.assigned -= n
	l.sent = max(0, l.sent-n)
	return n > 0
}

// abandon ends the wait for a commit because the caller's context has ended. The error is outcome_unknown if the
// commit may have taken effect, or still may.
func (l *lane) abandon(ctx context.Context, c *call) {
	l.mu.Lock()
	room := false
	switch {
	case c.settled:
	case c.mayBeExecuted() || c.sends > 0 && l.producer != "": // a producer's commit will still be resent
		c.abandoned = true
		why := "commit was sent, and no result came in time"
		if outage := l.tried.Outage(); outage != "" {
			why += ": " + outage
		}
		c.settle(Result{}, rpcerr.OutcomeUnknown(why, context.Cause(ctx)))
	case c.sends > 0:
		// No attempt took effect. The client will send an empty commit to use up the sequence number.
		c.abandoned = true
		c.settle(Result{}, nodes.Ended(ctx, l.tried.Last))
	default:
		c.settle(Result{}, nodes.Ended(ctx, l.tried.Last))
		room = l.removeLocked(c)
	}
	l.mu.Unlock()
	if room {
		l.onRoom()
	}
}

func (l *lane) removeLocked(c *call) bool {
	i := slices.Index(l.queue, c)
	if i < 0 {
		return false
	}
	l.queue = slices.Delete(l.queue, i, i+1)
	l.ops -= c.n
	l.bytes -= len(c.ops)
	return true
}

// fail ends all queued commits with the permanent error e. Commits that may have been executed get outcome_unknown
// instead. A producer's queue is then closed, and any other queue continues with a new session.
func (l *lane) fail(e *event.Error) {
	l.mu.Lock()
	l.failLocked(e)
	l.mu.Unlock()
	l.onRoom()
}

func (l *lane) failLocked(e *event.Error) {
	for _, c := range l.queue {
		if !c.mayBeExecuted() {
			c.finish(Result{}, e)
		} else {
			c.finish(Result{}, rpcerr.OutcomeUnknown("commit was sent, and its result is lost: "+e.Error(), nil))
		}
	}
	l.forgetLocked()
	if l.producer != "" {
		l.closeLocked(e)
	}
}

// close stops accepting commits, and fails the queued commits. Commits that may have been executed get
// outcome_unknown.
func (l *lane) close(cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.queue {
		if !c.mayBeExecuted() {
			c.finish(Result{}, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "commit not sent"), cause))
		} else {
			c.finish(Result{}, rpcerr.OutcomeUnknown("commit was sent, and no result came", cause))
		}
	}
	l.queue, l.sent, l.assigned, l.ops, l.bytes = nil, 0, 0, 0, 0
	l.closeLocked(rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "not sent"), cause))
}

func (l *lane) closeLocked(err error) {
	if l.dead == nil {
		l.dead = err
		close(l.gone)
	}
}
