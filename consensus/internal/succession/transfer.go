package succession

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
)

// TransferLimit is an upper bound on the duration of a leadership transfer. Raft waits for one election timeout,
// and then up to 15 s for its last call to the peer.
const TransferLimit = 30 * time.Second

var (
	errNoSuccessor = errors.New("there is no voter to whom this leadership was not offered yet")
	errOffering    = errors.New("leadership is being offered already")
	// ErrTransferStuck stops a leader that can no longer propose entries. A restart fixes the problem.
	ErrTransferStuck = errors.New("raft has refused all entries, since it counts a transfer of leadership that has ended as under way; start the node again")
)

// offers records the voters to which this node has tried to transfer its leadership. Each voter gets at most one offer
// per term, to avoid a bug in raft 1.7.3.
//
// In that version, the goroutine that replicates to a peer has a buffer for one request. A transfer that times out may
// leave its request in that buffer, which blocks the next transfer to the peer. If the node then loses its leadership,
// nothing empties the buffer, and Raft refuses entries whenever the node leads again.
type offers struct {
	mu     sync.Mutex
	busy   bool                     // a leadership transfer is in progress
	latest map[raft.ServerID]uint64 // the term of the last offer to each server; another offer needs a later term
}

// open records the start of an offer, which is an attempt to transfer the leadership. It returns the first of the
// servers that has had no offer in this term.
func (o *offers) open(term uint64, servers []raft.Server) (raft.Server, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.busy {
		return raft.Server{}, errOffering
	}
	for _, s := range servers {
		if o.latest[s.ID] < term {
			o.busy = true
			return s, nil
		}
	}
	return raft.Server{}, errNoSuccessor
}

// close records the end of an attempt to transfer the leadership. The flag is false if Raft refused to try.
//
// Pass the current Raft term, not the term that was passed to offers.open. Raft may have started the transfer in a
// later term.
func (o *offers) close(to raft.ServerID, made bool, term uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.busy = false
	if !made {
		return
	}
	if o.latest == nil {
		o.latest = map[raft.ServerID]uint64{}
	}
	o.latest[to] = term
}

// left reports whether the leadership may still pass to another node in this term. That is the case if a transfer is in
// progress, or if this node has not tried all of the given servers yet.
func (o *offers) left(term uint64, servers []raft.Server) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.busy || slices.ContainsFunc(servers, func(s raft.Server) bool { return o.latest[s.ID] < term })
}

// offer transfers leadership to the first of the servers that this node has not tried yet in this term. It returns
// after at most two election timeouts.
func (sc *Succession) offer(r *raft.Raft, servers []raft.Server) error {
	to, err := sc.offers.open(r.CurrentTerm(), servers)
	if err != nil {
		return err
	}
	err = shared.Await(r.LeadershipTransferToServer(to.ID, to.Address), sc.RaftStopped)
	refused := errors.Is(err, raft.ErrLeadershipTransferInProgress) || errors.Is(err, raft.ErrEnqueueTimeout)
	sc.offers.close(to.ID, !refused, r.CurrentTerm())
	if err != nil {
		return fmt.Errorf("to %s: %w", to.ID, err)
	}
	return nil
}

// OfferSoon transfers leadership in the background to a voter that has free disk space.
func (sc *Succession) OfferSoon(to []raft.Server) {
	if !sc.BeginTask() {
		return
	}
	go func() {
		defer sc.Tasks.Done()
		sc.Logger.Warn("handing leadership over, since this disk has too little space")
		if err := sc.offer(sc.Raft.Load(), to); err != nil {
			sc.Logger.Warn("leadership was not handed over", "error", err)
		}
	}()
}

// HandOver transfers leadership to another voter, so that the cluster need not wait for an election timeout after a
// planned stop. It does nothing if this node is not the leader, or has already tried every voter in this term.
// Close also calls it. A failure needs no operator: the other nodes elect a leader, or they are stopping too.
func (sc *Succession) HandOver(ctx context.Context) {
	r := sc.Raft.Load()
	if r == nil || r.State() != raft.Leader || !sc.CanHandOver(r) {
		return
	}
	done := make(chan error, 1)
	go func() { done <- sc.offer(r, sc.successors(r)) }()
	select {
	case err := <-done:
		if err != nil {
			sc.Logger.Info("leadership was not handed over", "error", err)
		}
	case <-ctx.Done():
		sc.Logger.Info("leadership was not handed over in time")
	}
}

// CanHandOver reports whether this leader is transferring its leadership, or still has a voter to try.
func (sc *Succession) CanHandOver(r *raft.Raft) bool { return sc.MayOffer(sc.successors(r)) }

// MayOffer reports whether a leadership transfer is in progress, or may be started to one of the servers.
func (sc *Succession) MayOffer(to []raft.Server) bool {
	return sc.offers.left(sc.Raft.Load().CurrentTerm(), to)
}

// successors returns the other voters in order of preference. Voters that answer come first, sorted by the length of
// their logs, longest first. A voter that has just announced its stop comes after them. It stays in the list, because
// it may have restarted at once.
func (sc *Succession) successors(r *raft.Raft) []raft.Server {
	var list []raft.Server
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter && s.ID != sc.ServerID {
			list = append(list, s)
		}
	}
	silent := func(s raft.Server) bool { return time.Since(sc.peers.LastAck(s.ID)) > sc.patience }
	slices.SortStableFunc(list, func(a, b raft.Server) int {
		return cmp.Or(
			shared.BoolOrder(silent(a))-shared.BoolOrder(silent(b)),
			shared.BoolOrder(sc.hasStopped(a.ID))-shared.BoolOrder(sc.hasStopped(b.ID)),
			cmp.Compare(sc.peers.Match(b.ID), sc.peers.Match(a.ID)))
	})
	return list
}

// hasStopped reports whether a member has announced its stop, and has not returned. A restarted member answers Raft up to
// a second before its next health report. An answer just after the announcement may still come from the old process.
func (sc *Succession) hasStopped(member raft.ServerID) bool {
	at := sc.StoppedAt(member)
	return !at.IsZero() && sc.peers.LastAck(member).Before(at.Add(peercall.AnnouncePatience))
}

// Replaceable reports whether this node is the leader and a quorum has answered it recently, so that another node
// could take over. Raft itself does not replace a leader whose disk stalls, because heartbeats do not use the disk.
func (sc *Succession) Replaceable() bool {
	r := sc.Raft.Load()
	if r == nil || r.State() != raft.Leader {
		return false
	}
	voters, reached := 0, 0
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == sc.ServerID || time.Since(sc.peers.LastAck(s.ID)) < sc.patience {
			reached++
		}
	}
	return voters > 1 && reached > voters/2
}
