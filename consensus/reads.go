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

// reads is the part of a node that knows from when on it may answer a read.
type reads struct {
	shared
	peers     readsNetwork
	resyncing func() bool  // the state is damaged and not fetched yet
	joins     bool         // the cluster is older than this node
	indexes   *readIndexes // set before raft
	untilLost func(raft.ServerID) context.Context

	tails    atomic.Int64              // calls of WaitBeyond under way
	lastTail atomic.Pointer[time.Time] // when the last call ended
}

// readsNetwork is the part of the Network that reads use.
type readsNetwork interface {
	rounds
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
}

func newReads(s shared, cfg Config, peers readsNetwork, files *files, succession *succession) *reads {
	return &reads{shared: s, peers: peers, resyncing: files.resyncing, joins: cfg.Seeds != nil, untilLost: succession.losses.untilLost}
}

// begin makes it ready for the questions of a Raft that is about to start.
func (r *reads) begin(own leadership) {
	r.indexes = &readIndexes{
		raft: own, rounds: r.peers, ask: r.askTerm, local: r.serverID, established: r.progress.lastTerm,
		distances: r.distances, tasks: &r.tasks,
	}
}

// Await returns once this node may answer a read: it has applied position min,
// and, for a linearizable read, all that was acknowledged before the call.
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

// Applied returns a channel that is closed when this node has applied more. A View
// taken then shows it.
func (r *reads) Applied() <-chan struct{} { return r.progress.watch() }

// WhenApplied calls do as soon as this node has applied all that Raft had committed when it was
// called: at once, if it has. On the leader that includes every acknowledged commit.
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

// withoutState is why a node serves nothing that has no state, be it new or damaged; nil if
// it has one.
func (r *reads) withoutState() error {
	switch {
	case r.resyncing():
		return event.Errorf(event.CodeUnavailable, "%s", *r.waiting.Load())
	case r.core.Load().Epoch().IsZero():
		return event.Errorf(event.CodeUnavailable, "this node has no state yet; ask another node, or this one again")
	}
	return nil
}

// WaitBeyond returns once this node has applied a position after the given one. While callers
// wait at a follower, the leader tells it of each commit at once. That begins within a second.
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

// AwaitCluster returns once this node has a state. The nodes of a new cluster wait for its
// first leader. The other nodes of an older one have the state, so that a node which joins or
// was damaged answers unavailable at once.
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

// leaderReadIndex returns an index that covers all that was acknowledged before
// the call, from whichever node leads.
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
		return r.leaderReadIndex(ctx) // another node leads
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// establishPoll is how often a read asks a leader again that is not ready yet.
const establishPoll = 5 * time.Millisecond

// localReadIndex answers as the leader; it waits while this node leads but has
// not yet applied a command of its term.
func (r *reads) localReadIndex(ctx context.Context) (uint64, error) {
	for {
		ready := r.leads() // asked first: the node may become ready just after it has refused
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

// askTerm asks a peer in which term it is.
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
	case ctx.Err() != nil: // nothing is wrong with the read
		reply(errorReply(event.Errorf(event.CodeUnavailable, "no read index: %v", ctx.Err())))
	default:
		reply(errorReply(event.AsError(err)))
	}
}
