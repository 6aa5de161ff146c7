package reads

import (
	"context"
	"encoding/binary"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// Reads is the part of a node that decides when the node is up to date enough to answer a read.
type Reads struct {
	shared.Env
	peers     Network
	resyncing func() bool  // reports whether the state is corrupt and has not been replaced yet
	joins     bool         // this node joins an existing cluster
	indexes   *readIndexes // set before other goroutines can see the Raft instance
	untilLost func(raft.ServerID) context.Context
	absences  absences

	tails    atomic.Int64              // the number of WaitBeyond calls in progress
	lastTail atomic.Pointer[time.Time] // when the last WaitBeyond call returned
}

// Network has the methods of consensus.Network that this package uses.
type Network interface {
	rounds
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
}

// New returns the Reads of a node. joins says whether the node joins an existing cluster.
func New(s shared.Env, peers Network, joins bool, resyncing func() bool, untilLost func(raft.ServerID) context.Context) *Reads {
	return &Reads{Env: s, peers: peers, resyncing: resyncing, joins: joins, untilLost: untilLost}
}

// Begin sets up r.indexes, which finds the Raft index that a linearizable read must wait for. The node calls begin
// while it starts Raft.
func (r *Reads) Begin(own Leadership) {
	r.indexes = &readIndexes{
		raft: own, rounds: r.peers, ask: r.askTerm, local: r.ServerID, established: r.Progress.LastTerm,
		distances: r.Distances, tasks: &r.Tasks,
	}
}

// Await waits until this node has applied the events up to the given position. For a linearizable read, it also waits
// until the node has applied every commit that was acknowledged before the call.
func (r *Reads) Await(ctx context.Context, linearizable bool, min event.Position) error {
	if err := r.withoutState(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(r.Lifetime, func() {
		cancel(event.Errorf(event.CodeUnavailable, "the node is stopping"))
	})()
	if linearizable {
		index, err := r.leaderReadIndex(ctx)
		if err != nil {
			return r.readError(err)
		}
		if err := r.Progress.Wait(ctx, index); err != nil {
			return r.readError(context.Cause(ctx))
		}
	}
	for {
		changed := r.Progress.Watch()
		if r.Core.Load().Meta().Mark.Last >= min {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return r.readError(context.Cause(ctx))
		}
	}
}

func (r *Reads) readError(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return event.Errorf(event.CodeDeadlineExceeded, "the node did not catch up in time for this read; try again, or ask another node")
	}
	if refused, ok := errors.AsType[*event.Error](err); ok {
		return r.NameLeader(refused)
	}
	return err
}

// Applied returns a channel that is closed when this node has applied more entries. A View that is opened
// afterwards includes these entries.
func (r *Reads) Applied() <-chan struct{} { return r.Progress.Watch() }

// WhenApplied calls the given function as soon as this node has applied all entries that Raft has committed so far,
// which may be immediately. On the leader, these entries include every acknowledged commit.
func (r *Reads) WhenApplied(do func()) {
	committed := r.Raft.Load().CommitIndex()
	if applied, _ := r.Progress.Get(); applied >= committed {
		do()
		return
	}
	if !r.BeginTask() {
		return
	}
	go func() {
		defer r.Tasks.Done()
		if r.Progress.Wait(r.Lifetime, committed) == nil {
			do()
		}
	}()
}

// withoutState returns an error if the node has no state to serve, because it is new or its state is corrupt.
func (r *Reads) withoutState() error {
	switch {
	case r.resyncing():
		return event.Errorf(event.CodeUnavailable, "%s", *r.Waiting.Load())
	case r.Core.Load().Epoch().IsZero():
		return event.Errorf(event.CodeUnavailable, "this node has no state yet; ask another node, or this one again")
	}
	return nil
}

// WaitBeyond waits until this node has applied an event after the given position. While callers wait on a follower, the
// leader notifies that follower of each commit immediately. The notifications start within a second.
func (r *Reads) WaitBeyond(ctx context.Context, position event.Position) error {
	r.tails.Add(1)
	defer r.tails.Add(-1)
	err := r.Await(ctx, false, position+1)
	r.lastTail.Store(new(time.Now()))
	return err
}

// Tailed reports whether a reader waits for new events, or has just done so.
func (r *Reads) Tailed() bool {
	if r.tails.Load() > 0 {
		return true
	}
	last := r.lastTail.Load()
	return last != nil && time.Since(*last) < peercall.PulseInterval
}

// AwaitCluster waits until this node has a state. In a new cluster, that means waiting for the first leader. A node
// that is joining or replacing a corrupt state returns the error code "unavailable" at once, because other nodes can
// serve the caller.
func (r *Reads) AwaitCluster(ctx context.Context) error {
	for {
		changed := r.Progress.Watch()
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
func (r *Reads) leaderReadIndex(ctx context.Context) (uint64, error) {
	own := r.Raft.Load()
	if own == nil {
		return 0, event.Errorf(event.CodeUnavailable, "the node is starting")
	}
	_, leader := own.LeaderWithID()
	switch leader {
	case "":
		return 0, event.Errorf(event.CodeUnavailable, "no leader is known")
	case r.ServerID:
		return r.localReadIndex(ctx)
	}
	type outcome struct {
		reply []byte
		err   error
	}
	done := make(chan outcome, 1)
	r.peers.Go(leader, peercall.KindReadIndex, nil, func(reply []byte, err error) { done <- outcome{reply, err} })
	select {
	case got := <-done:
		if got.err != nil {
			return 0, event.Errorf(event.CodeUnavailable, "ask the leader for a read index: %v", got.err)
		}
		return peercall.ParseNumberReply(got.reply)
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
func (r *Reads) localReadIndex(ctx context.Context) (uint64, error) {
	for {
		ready := r.Leads() // check first, because the node may become ready just after r.indexes.get has failed
		index, err := r.indexes.get(ctx)
		own := r.Raft.Load()
		if err == nil || own == nil || own.State() != raft.Leader || ready || event.CodeOf(err) != event.CodeUnavailable {
			return index, err
		}
		if timing.Sleep(ctx, establishPoll) != nil {
			return 0, ctx.Err()
		}
	}
}

// askTerm asks a peer for its current term.
func (r *Reads) askTerm(peer raft.ServerID, done func(term uint64, err error)) {
	r.peers.Go(peer, peercall.KindTerm, nil, func(reply []byte, err error) {
		if err != nil {
			done(0, err)
			return
		}
		done(peercall.ParseNumberReply(reply))
	})
}

// ServeReadIndex answers a follower's request for a read index.
func (r *Reads) ServeReadIndex(reply func([]byte)) {
	ctx, cancel := context.WithTimeout(r.Lifetime, peercall.AnswerPatience)
	defer cancel()
	index, err := r.localReadIndex(ctx)
	switch {
	case err == nil:
		reply(binary.AppendUvarint([]byte{peercall.ReplyOK}, index))
	case ctx.Err() != nil: // this node timed out or is stopping, so the caller may retry the read
		reply(peercall.ErrorReply(event.Errorf(event.CodeUnavailable, "no read index: %v", ctx.Err())))
	default:
		reply(peercall.ErrorReply(event.AsError(err)))
	}
}
