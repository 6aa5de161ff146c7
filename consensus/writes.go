package consensus

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus/internal/pacing"
	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// writes is the part of a node that accepts commits. It checks them, and adds data such as the caller's identity (the
// seal). It then passes them to the leader to be proposed, and waits for their results.
type writes struct {
	env      shared.Env
	machines *core.Mux
	limits   event.Limits
	level    uint32 // highest feature level that this binary supports
	peers    peercall.Requester
	waiters  *waiters
	proposer *proposer.Proposer // set before other goroutines can see the Raft instance
	// catchUp waits until this node has applied every commit that was acknowledged before the call.
	catchUp func(context.Context) error
	// whenApplied calls its argument once this node has applied all entries committed so far; see Node.WhenApplied.
	whenApplied func(do func())
	levels      levels
	bulk        *pacing.Pacer

	noSpace   atomic.Pointer[event.Error] // if not nil, commits that store data are refused with this error
	lastStamp atomic.Int64
}

// levels says whether the cluster's feature level will rise. Package health implements it.
type levels interface {
	ComingLevel() uint32
	LevelHolders() []string
}

func newWrites(s shared.Env, cfg Config, peers peercall.Requester) *writes {
	w := &writes{env: s, peers: peers, machines: cfg.Machines, limits: cfg.Limits, level: cfg.FeatureLevel}
	w.waiters = newWaiters()
	w.bulk = pacing.New(w.stamps)
	w.waiters.sendAgain = w.sendAgain
	return w
}

// begin creates the proposer, which batches commits into Raft entries. Call begin before other goroutines can see the
// Raft instance. proposer.New describes announce.
func (w *writes) begin(own proposer.Applier, announce func(bool)) {
	w.proposer = proposer.New(own, w.env.RaftStopped, w.env.Distances, w.stamp, announce)
}

// refuseStoring makes commits that store data fail with the given error. Pass nil to allow these commits again.
func (w *writes) refuseStoring(why *event.Error) { w.noSpace.Store(why) }

// proposeIn allows this node to propose Raft entries in the given term. A term of 0 stops all proposals.
func (w *writes) proposeIn(term uint64) { w.proposer.SetTerm(term) }

// submitInternal executes an internal commit, which clients are not allowed to send.
func (w *writes) submitInternal(build func(waiter uint64) []byte, done func(result []byte, err *event.Error)) {
	w.submitBuilt(true, build, done)
}

// submitBuilt is like submitInternal. If own is false, full disks refuse the commit like that of a client.
func (w *writes) submitBuilt(own bool, build func(waiter uint64) []byte, done func(result []byte, err *event.Error)) {
	sub := w.waiters.add(1, time.Now().Add(peercall.AnswerPatience), func(_ int, result []byte, err *event.Error) { done(result, err) })
	if sub == nil {
		done(nil, event.Errorf(event.CodeUnavailable, "the node is stopping"))
		return
	}
	w.route(sub, []proposer.Queued{{Commit: build(sub.first), From: sub, Own: own}})
}

// execute submits an internal commit or an operator's commit, waits for its result, and returns its error. If ctx ends
// first, the outcome is unknown.
func (w *writes) execute(ctx context.Context, build func(waiter uint64) []byte) error {
	return w.executeAs(ctx, true, build)
}

func (w *writes) executeAs(ctx context.Context, own bool, build func(waiter uint64) []byte) error {
	answer := make(chan error, 1)
	asked := func(waiter uint64) []byte {
		return core.AskedBy(askerOf(ctx), build(waiter))
	}
	w.submitBuilt(own, asked, func(result []byte, refused *event.Error) {
		if refused != nil {
			answer <- refused
			return
		}
		failed, err := core.DecodeResultError(result)
		if failed != nil {
			answer <- failed
			return
		}
		answer <- err
	})
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return event.Errorf(event.CodeOutcomeUnknown, "no answer in time: %v", context.Cause(ctx))
	}
}

// stamp returns the header of the next entry. All nodes take the entry's time from this header. The leader uses the
// cluster's time, not its own clock. The stamp never decreases, even if the clocks go back.
func (w *writes) stamp() core.EntryHeader {
	meta := w.env.Core.Load().Meta()
	now := w.env.Clocks.Now()
	for {
		last := w.lastStamp.Load()
		stamp := max(last, meta.Stamp, now)
		if w.lastStamp.CompareAndSwap(last, stamp) {
			return core.EntryHeader{Feature: meta.Feature, Epoch: meta.Epoch, Now: now, Stamp: stamp}
		}
	}
}
