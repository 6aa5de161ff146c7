package consensus

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Propose executes an internal operation of a state machine, which clients may not send. It returns when this node has
// applied the operation. Any error except outcome_unknown means that the operation was not executed.
func (w *writes) Propose(ctx context.Context, op uint32, body []byte) error {
	guard, _ := ctx.Value(guardKey{}).([]byte)
	return w.execute(ctx, func(waiter uint64) []byte {
		return slices.Concat(guard, core.InternalCommit(op, body, waiter))
	})
}

// Waiting returns how many commits the leader has queued or in flight. It returns 0 on a node that does not lead.
func (w *writes) Waiting() int {
	if w.env.Raft.Load() == nil {
		return 0
	}
	return w.proposer.Waiting()
}

// maxProposedBytes limits the size of an operation passed to Enqueue, so that state machines cannot make larger Raft
// entries than clients can.
const maxProposedBytes = 4 << 20

// Enqueue is like Propose, but works only on the leader and does not wait. When it returns, the operation is either
// refused or queued for the Raft log. Operations from one goroutine keep their order.
//
// The done callback is called exactly once, from any goroutine, possibly before Enqueue returns. It must not block. It
// gets nil once this node has applied the operation, or else the error that Propose would return. The caller may reuse
// the body's bytes after Enqueue returns.
func (w *writes) Enqueue(op uint32, body []byte, done func(*event.Error)) {
	if len(body) > maxProposedBytes {
		done(event.TooLarge("proposed operation in bytes", int64(len(body)), maxProposedBytes))
		return
	}
	w.enqueueIn(w.env.LeadsIn(), func(waiter uint64) []byte { return core.InternalCommit(op, body, waiter) }, done)
}

// enqueueIn is like Enqueue, for any internal commit. The node proposes the commit only in the given term.
func (w *writes) enqueueIn(term uint64, build func(waiter uint64) []byte, done func(*event.Error)) {
	sub := w.waiters.add(1, time.Now().Add(peercall.AnswerPatience), func(_ int, result []byte, err *event.Error) {
		if err == nil {
			err = failureOf(result)
		}
		done(err)
	})
	if sub == nil {
		done(event.Errorf(event.CodeUnavailable, "the node is stopping"))
		return
	}
	if term == 0 || term != w.env.LeadsIn() {
		sub.Refused(0, event.Errorf(event.CodeNotLeader, "this node does not lead"))
		return
	}
	items := []proposer.Queued{{Commit: build(sub.first), From: sub, Own: true}}
	if items = w.withinLevel(items); len(items) == 0 {
		return
	}
	err := w.admit()
	if err == nil {
		items, err = w.propose(sub, items, term)
	}
	if err != nil {
		proposer.RefuseAll(items, err)
	}
}

// failureOf returns the error in a commit's encoded result, or nil if the commit took effect.
func failureOf(result []byte) *event.Error {
	failed, err := core.DecodeResultError(result)
	if err != nil {
		return event.Errorf(event.CodeInternal, "read the result: %v", err)
	}
	return failed
}
