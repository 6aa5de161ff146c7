package consensus

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Propose executes one operation of a state machine that the machine refuses from
// clients, and returns when this node has applied it. An error says that it was
// not executed, unless it is outcome_unknown.
func (w *writes) Propose(ctx context.Context, op uint32, body []byte) error {
	return w.execute(ctx, func(waiter uint64) []byte {
		return core.InternalCommit(op, body, waiter)
	})
}

// Waiting returns how many commits the leader has queued or in flight, 0 on a node that does not lead.
func (w *writes) Waiting() int {
	if w.raft.Load() == nil {
		return 0
	}
	w.proposer.mu.Lock()
	defer w.proposer.mu.Unlock()
	return len(w.proposer.queue) + w.proposer.flying
}

// maxProposedBytes bounds an operation of Enqueue, so that state machines cannot make
// larger entries than clients can.
const maxProposedBytes = 4 << 20

// Enqueue is Propose on the leader without waiting: when it returns, the operation is
// in the proposer's queue, behind earlier ones of the same goroutine, or refused. A node
// that does not lead refuses it.
//
// done is called exactly once, from any goroutine, also before Enqueue returns, and
// must not block: with nil when this node has applied the operation, else with the error
// that Propose returns. The body may be changed after Enqueue.
func (w *writes) Enqueue(op uint32, body []byte, done func(*event.Error)) {
	if len(body) > maxProposedBytes {
		done(event.TooLarge("proposed operation in bytes", int64(len(body)), maxProposedBytes))
		return
	}
	w.enqueueIn(w.leadsIn(), func(waiter uint64) []byte { return core.InternalCommit(op, body, waiter) }, done)
}

// enqueueIn is Enqueue for any commit of the cluster's own. The node proposes it in this term, or never.
func (w *writes) enqueueIn(term uint64, build func(waiter uint64) []byte, done func(*event.Error)) {
	sub := w.waiters.add(1, time.Now().Add(answerPatience), func(_ int, result []byte, err *event.Error) {
		if err == nil {
			err = failureOf(result)
		}
		done(err)
	})
	if sub == nil {
		done(event.Errorf(event.CodeUnavailable, "the node is stopping"))
		return
	}
	if term == 0 || term != w.leadsIn() {
		sub.refused(0, event.Errorf(event.CodeNotLeader, "this node does not lead"))
		return
	}
	items := []queued{{commit: build(sub.first), from: sub, own: true}}
	if items = w.withinLevel(items); len(items) == 0 {
		return
	}
	err := w.admit()
	if err == nil {
		items, err = w.propose(sub, items, term)
	}
	if err != nil {
		refuseAll(items, err)
	}
}

// failureOf returns the error of a result, nil if the commit took effect.
func failureOf(result []byte) *event.Error {
	failed, err := core.DecodeResultError(result)
	if err != nil {
		return event.Errorf(event.CodeInternal, "read the result: %v", err)
	}
	return failed
}
