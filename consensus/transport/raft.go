package transport

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

var errBusy = errors.New("raft's main loop is busy")

// rpcQueue limits how many incoming calls may wait for Raft's main loop. The same limit applies to the calls that wait
// for a disk sync.
const rpcQueue = 64

// Inner is the Raft library's transport, which this package wraps. It is raft.NetworkTransport in production,
// raft.InmemTransport in simulations.
type Inner interface {
	raft.Transport
	raft.WithPreVote
}

// Local gives the transport access to the node that it runs on.
type Local struct {
	State State // returns the node's Raft state and term
	Base  Base  // returns the last entry that the raft log may lack; may be nil
	Voter Voter // looks up voters in the node's configuration; if nil, vote requests reach Raft unchanged
	Disk  Disk  // reports which log entries are durable; if nil, all entries count as durable
	News  *News // the progress of the log while this node leads; may be nil
	// Member reports whether a server is in this node's latest configuration. If it is nil, Raft learns of each failed
	// call at once (see ErrUnreachable).
	Member func(raft.ServerID) bool
	// Beat is the time between two heartbeats to a follower. It must be at most half of the leader's lease. If it
	// is 0, Raft's own interval applies.
	Beat    time.Duration
	Receive Receiver    // receives snapshots
	Backlog *Backlog    // records the commit indexes that leaders send; may be nil
	Tailed  func() bool // reports whether readers are waiting for new events; may be nil
	// RoundTrip returns the network's round-trip time to a peer, or 0 if it is unknown. If it is nil, all round trips
	// count as 0.
	RoundTrip func(raft.ServerID) time.Duration
}

// Raft wraps a transport of hashicorp/raft, and works around the library's faults that the package doc lists.
type Raft struct {
	Inner
	rounds    *Rounds
	hearts    *heartbeats
	base      Base
	voter     Voter
	member    func(raft.ServerID) bool
	disk      Disk
	backlog   *Backlog
	tailed    func() bool
	roundTrip func(raft.ServerID) time.Duration
	idle      idling
	beats     beats
	silences  silences
	snapshots receptions
	queue     chan raft.RPC
	unsynced  chan struct{} // a semaphore that limits the calls that wait for a disk sync
	lifetime  context.Context
	stop      <-chan struct{}
	end       context.CancelCauseFunc
	once      sync.Once
	done      sync.WaitGroup
}

// Raft detects the optional interfaces by type assertion, so check them at compile time.
var (
	_ raft.Transport   = (*Raft)(nil)
	_ raft.WithPreVote = (*Raft)(nil)
	_ raft.WithClose   = (*Raft)(nil)
)

// WrapRaft wraps a transport of the Raft library, and starts reading its incoming calls. The function local.Receive
// gets each snapshot before Raft sees the call.
func WrapRaft(inner Inner, rounds *Rounds, local Local) *Raft {
	queue := make(chan raft.RPC, rpcQueue)
	lifetime, end := context.WithCancelCause(context.Background()) // cancelled by Close
	if local.RoundTrip == nil {
		local.RoundTrip = func(raft.ServerID) time.Duration { return 0 }
	}
	t := &Raft{
		Inner:     inner,
		rounds:    rounds,
		hearts:    newHeartbeats(local.State, queue),
		base:      local.Base,
		voter:     local.Voter,
		member:    local.Member,
		disk:      local.Disk,
		backlog:   local.Backlog,
		tailed:    local.Tailed,
		roundTrip: local.RoundTrip,
		idle:      idling{news: local.News, stop: lifetime.Done(), told: map[raft.ServerID]told{}, noticing: map[raft.ServerID]bool{}},
		beats:     beats{interval: local.Beat, rounds: rounds, stop: lifetime.Done()},
		silences:  silences{byFollower: map[raft.ServerID]*silence{}},
		snapshots: receptions{receive: local.Receive, lifetime: lifetime},
		queue:     queue,
		unsynced:  make(chan struct{}, rpcQueue),
		lifetime:  lifetime,
		stop:      lifetime.Done(),
		end:       end,
	}
	inner.SetHeartbeatHandler(t.hearts.handle)
	t.done.Go(t.pump)
	if local.News != nil {
		t.done.Go(t.sendNotices)
	}
	return t
}

// Consumer implements raft.Transport.
func (t *Raft) Consumer() <-chan raft.RPC { return t.queue }

// pump moves incoming calls to Raft's queue. It receives each snapshot in a separate goroutine, so that other calls
// continue. Heartbeats also arrive here if the inner transport has no fast path for them.
func (t *Raft) pump() {
	for {
		select {
		case rpc := <-t.Inner.Consumer():
			t.backlog.record(rpc)
			if req, ok := rpc.Command.(*raft.InstallSnapshotRequest); ok {
				t.done.Go(func() { t.receive(rpc, req) })
				continue
			}
			if isHeartbeat(rpc) {
				t.hearts.handle(rpc)
				continue
			}
			if end := entriesEnd(rpc); !t.has(end) {
				t.passDurable(rpc, end)
				continue
			}
			t.pass(rpc)
		case <-t.stop:
			return
		}
	}
}

// pass hands a call to Raft's main loop.
func (t *Raft) pass(rpc raft.RPC) {
	rpc = t.voter.asVoter(t.base.aboveBase(onlyCompared(rpc)))
	if notice, ok := t.noticeIn(rpc); ok {
		t.enqueue(notice)
	}
	if !t.enqueue(rpc) {
		rpc.Respond(nil, raft.ErrTransportShutdown)
	}
}

func (t *Raft) enqueue(rpc raft.RPC) bool {
	select {
	case t.queue <- rpc:
		return true
	case <-t.stop:
		return false
	}
}

// receive reads a snapshot, and then passes the call to Raft with an empty stream. The inner transport does not read
// from the connection until the call is answered.
//
// After an error, the remaining data is discarded until the stream ends or breaks. Otherwise Raft's transport would
// decode the rest of the snapshot as calls.
func (t *Raft) receive(rpc raft.RPC, req *raft.InstallSnapshotRequest) {
	got := t.snapshots.take(rpc.Reader, req, t.install)
	if got.Error != nil {
		_, _ = io.Copy(io.Discard, rpc.Reader)
	}
	rpc.Respond(got.Response, got.Error)
}

// install passes a fully received snapshot to Raft, and returns Raft's answer.
func (t *Raft) install(req *raft.InstallSnapshotRequest) raft.RPCResponse {
	received := *req
	received.Size = 0
	answer := make(chan raft.RPCResponse, 1)
	if t.enqueue(raft.RPC{Command: &received, Reader: strings.NewReader(""), RespChan: answer}) {
		select {
		case got := <-answer:
			return got
		case <-t.stop:
		}
	}
	return raft.RPCResponse{Error: raft.ErrTransportShutdown}
}

// Stand makes Raft start an election immediately. It uses the request that a leader sends to transfer leadership.
func (t *Raft) Stand() {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	t.enqueue(raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: header}, RespChan: make(chan raft.RPCResponse, 1)})
}

// SetHeartbeatHandler implements raft.Transport. Raft's own handler is not used, see
// heartbeats.
func (t *Raft) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntries implements raft.Transport: both heartbeats and replication pass
// here.
func (t *Raft) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isBeat(args) {
		return t.beat(id, target, args, resp)
	}
	if t.deposed(args) {
		return raft.ErrLeadershipLost
	}
	args, send := t.idle.hold(id, t.committed(args), resp)
	if !send {
		return nil
	}
	round := t.rounds.sending(args)
	if err := t.Inner.AppendEntries(id, target, args, resp); err != nil {
		t.idle.forget(id)
		return t.holdFailure(id, args.Term, err)
	}
	t.rounds.answered(id, round, args, resp)
	t.idle.answered(id, target, args, resp)
	return nil
}

// deposed reports whether an outgoing call belongs to an earlier term than this node's current term. Such a call must
// not be sent.
//
// Raft's replication goroutine may outlive the node's leadership. It would then send a later leader's entries and
// commit index in the old term. A delayed call of that term could replace these entries at the follower, although they
// are committed.
func (t *Raft) deposed(args *raft.AppendEntriesRequest) bool {
	if t.hearts.state == nil {
		return false
	}
	_, term := t.hearts.state()
	return term > args.Term
}

// beat sends a heartbeat when it is due.
func (t *Raft) beat(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	t.beats.hold(id)
	round := t.rounds.sending(args)
	t.beats.sending(id, round)
	err := t.Inner.AppendEntries(id, target, args, resp)
	t.silences.beaten(id, err == nil)
	if err != nil {
		t.beats.failed(id)
		t.idle.forget(id)
		return err
	}
	t.rounds.answered(id, round, args, resp)
	return nil
}

// RequestVote implements raft.Transport.
func (t *Raft) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return askAgain(func() error { return t.Inner.RequestVote(id, target, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *Raft) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return askAgain(func() error { return t.Inner.RequestPreVote(id, target, args, resp) })
}

// maxPooled is how many connections to a peer Raft keeps.
const maxPooled = 3

// askAgain retries a vote request that failed on a dead connection. Raft pools connections, and they are dead after
// the peer restarts. Without the retry, the election would lose that peer's vote. Retrying is safe, because a voter
// always gives the same answer within a term.
func askAgain(ask func() error) (err error) {
	for range 1 + maxPooled {
		err = ask()
		if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET) {
			return err
		}
	}
	return err
}

// Close implements raft.WithClose.
func (t *Raft) Close() error {
	var err error
	t.once.Do(func() {
		t.end(raft.ErrTransportShutdown)
		if c, ok := t.Inner.(raft.WithClose); ok {
			err = c.Close()
		}
		t.done.Wait()
	})
	return err
}
