package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// reads is the part of a node that decides when the node is up to date enough to answer a read.
type reads struct {
	shared
	peers     readsNetwork
	resyncing func() bool  // reports whether the state is corrupt and has not been replaced yet
	joins     bool         // this node joins an existing cluster
	indexes   *readIndexes // set before other goroutines can see the Raft instance
	untilLost func(raft.ServerID) context.Context
	absences  absences

	tails    atomic.Int64              // the number of WaitBeyond calls in progress
	lastTail atomic.Pointer[time.Time] // when the last WaitBeyond call returned
}

// readsNetwork has the methods of Network that the type reads uses.
type readsNetwork interface {
	rounds
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
}

func newReads(s shared, peers readsNetwork, joins bool, resyncing func() bool, untilLost func(raft.ServerID) context.Context) *reads {
	return &reads{shared: s, peers: peers, resyncing: resyncing, joins: joins, untilLost: untilLost}
}

// begin sets up r.indexes, which finds the Raft index that a linearizable read must wait for. The node calls begin
// while it starts Raft.
func (r *reads) begin(own leadership) {
	r.indexes = &readIndexes{
		raft: own, rounds: r.peers, ask: r.askTerm, local: r.serverID, established: r.progress.lastTerm,
		distances: r.distances, tasks: &r.tasks,
	}
}

// Await waits until this node has applied the events up to the given position. For a linearizable read, it also waits
// until the node has applied every commit that was acknowledged before the call.
func (r *reads) Await(ctx context.Context, linearizable bool, min event.Position) error {
	if err := r.withoutState(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(r.lifetime, func() {
		cancel(event.Errorf(event.CodeUnavailable, "the node is stopping"))
	})()
	if linearizable {
		index, err := r.leaderReadIndex(ctx)
		if err != nil {
			return r.readError(err)
		}
		if err := r.progress.wait(ctx, index); err != nil {
			return r.readError(context.Cause(ctx))
		}
	}
	for {
		changed := r.progress.watch()
		if r.core.Load().Meta().Mark.Last >= min {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return r.readError(context.Cause(ctx))
		}
	}
}

func (r *reads) readError(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return event.Errorf(event.CodeDeadlineExceeded, "the node did not catch up in time for this read; try again, or ask another node")
	}
	if refused, ok := errors.AsType[*event.Error](err); ok {
		return r.nameLeader(refused)
	}
	return err
}

// Applied returns a channel that is closed when this node has applied more entries. A View that is opened
// afterwards includes these entries.
func (r *reads) Applied() <-chan struct{} { return r.progress.watch() }

// WhenApplied calls the given function as soon as this node has applied all entries that Raft has committed so far,
// which may be immediately. On the leader, these entries include every acknowledged commit.
func (r *reads) WhenApplied(do func()) {
	committed := r.raft.Load().CommitIndex()
	if applied, _ := r.progress.get(); applied >= committed {
		do()
		return
	}
	if !r.beginTask() {
		return
	}
	go func() {
		defer r.tasks.Done()
		if r.progress.wait(r.lifetime, committed) == nil {
			do()
		}
	}()
}

// withoutState returns an error if the node has no state to serve, because it is new or its state is corrupt.
func (r *reads) withoutState() error {
	switch {
	case r.resyncing():
		return event.Errorf(event.CodeUnavailable, "%s", *r.waiting.Load())
	case r.core.Load().Epoch().IsZero():
		return event.Errorf(event.CodeUnavailable, "this node has no state yet; ask another node, or this one again")
	}
	return nil
}

// WaitBeyond waits until this node has applied an event after the given position. While callers wait on a follower, the
// leader notifies that follower of each commit immediately. The notifications start within a second.
func (r *reads) WaitBeyond(ctx context.Context, position event.Position) error {
	r.tails.Add(1)
	defer r.tails.Add(-1)
	err := r.Await(ctx, false, position+1)
	r.lastTail.Store(new(time.Now()))
	return err
}

// tailed reports whether a reader waits for new events, or has just done so.
func (r *reads) tailed() bool {
	if r.tails.Load() > 0 {
		return true
	}
	last := r.lastTail.Load()
	return last != nil && time.Since(*last) < pulseInterval
}

// AwaitCluster waits until this node has a state. In a new cluster, that means waiting for the first leader. A node
// that is joining or replacing a corrupt state returns the error code "unavailable" at once, because other nodes can
// serve the caller.
func (r *reads) AwaitCluster(ctx context.Context) error {
	for {
		changed := r.progress.watch()
		err := r.withoutState()
		if err == nil || r.resyncing() || r.joins {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return r.readError(context.Cause(ctx))
		}
	}
}

// leaderReadIndex asks the leader which Raft index this node must apply before it answers a linearizable read. The
// index covers every commit that was acknowledged before the call.
func (r *reads) leaderReadIndex(ctx context.Context) (uint64, error) {
	own := r.raft.Load()
	if own == nil {
		return 0, event.Errorf(event.CodeUnavailable, "the node is starting")
	}
	_, leader := own.LeaderWithID()
	switch leader {
	case "":
		return 0, event.Errorf(event.CodeUnavailable, "no leader is known")
	case r.serverID:
		return r.localReadIndex(ctx)
	}
	type outcome struct {
		reply []byte
		err   error
	}
	done := make(chan outcome, 1)
	r.peers.Go(leader, kindReadIndex, nil, func(reply []byte, err error) { done <- outcome{reply, err} })
	select {
	case got := <-done:
		if got.err != nil {
			return 0, event.Errorf(event.CodeUnavailable, "ask the leader for a read index: %v", got.err)
		}
		return parseNumberReply(got.reply)
	case <-r.untilLost(leader).Done():
		return r.leaderReadIndex(ctx) // the leader stopped answering and was replaced, so ask the new leader
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// establishPoll is the time between retries of a read while a new leader is not ready yet.
const establishPoll = 5 * time.Millisecond

// localReadIndex runs on the leader, and returns the Raft index that a linearizable read must wait for. A new leader
// first waits until it has applied a command from its own term.
func (r *reads) localReadIndex(ctx context.Context) (uint64, error) {
	for {
		ready := r.leads() // check first, because the node may become ready just after r.indexes.get has failed
		index, err := r.indexes.get(ctx)
		own := r.raft.Load()
		if err == nil || own == nil || own.State() != raft.Leader || ready || event.CodeOf(err) != event.CodeUnavailable {
			return index, err
		}
		if timing.Sleep(ctx, establishPoll) != nil {
			return 0, ctx.Err()
		}
	}
}

// askTerm asks a peer for its current term.
func (r *reads) askTerm(peer raft.ServerID, done func(term uint64, err error)) {
	r.peers.Go(peer, kindTerm, nil, func(reply []byte, err error) {
		if err != nil {
			done(0, err)
			return
		}
		done(parseNumberReply(reply))
	})
}

func (r *reads) serveReadIndex(reply func([]byte)) {
	ctx, cancel := context.WithTimeout(r.lifetime, answerPatience)
	defer cancel()
	index, err := r.localReadIndex(ctx)
	switch {
	case err == nil:
		reply(binary.AppendUvarint([]byte{replyOK}, index))
	case ctx.Err() != nil: // this node timed out or is stopping, so the caller may retry the read
		reply(errorReply(event.Errorf(event.CodeUnavailable, "no read index: %v", ctx.Err())))
	default:
		reply(errorReply(event.AsError(err)))
	}
}
