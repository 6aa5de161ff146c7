package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// transferLimit is longer than any transfer of leadership lasts: Raft waits for one election
// timeout, then for the end of its last call to the peer, which takes 15 s at most.
const transferLimit = 30 * time.Second

var (
	errNoSuccessor = errors.New("there is no voter to whom this leadership was not offered yet")
	errOffering    = errors.New("leadership is being offered already")
	// errTransferStuck ends a leader that can never propose. A restart cures it.
	errTransferStuck = errors.New("raft has refused all entries, since it counts a transfer of leadership that has ended as under way; start the node again")
)

// offers keeps to whom this node has offered its leadership. Each voter gets one offer from
// each leadership: raft 1.7.3 keeps a place for one question to the goroutine that
// replicates to a peer. A transfer that times out may leave its question there. The next one
// to that peer then waits for the place. If the leadership ends meanwhile, nobody frees it,
// and Raft refuses entries whenever this node leads again.
type offers struct {
	mu     sync.Mutex
	busy   bool                     // an offer is under way
	latest map[raft.ServerID]uint64 // no leadership up to this term may be offered to the server again
}

// open returns the first of the servers that may be offered the leadership of a term.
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

// close ends an offer. Raft may have begun it in a later leadership than it was meant for,
// but in none after the present term.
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

// left reports whether an offer is under way or may be made.
func (o *offers) left(term uint64, servers []raft.Server) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.busy || slices.ContainsFunc(servers, func(s raft.Server) bool { return o.latest[s.ID] < term })
}

// offer hands leadership to the first of the servers that this leadership was not offered to.
// It returns after two election timeouts at most.
func (sc *succession) offer(r *raft.Raft, servers []raft.Server) error {
	to, err := sc.offers.open(r.CurrentTerm(), servers)
	if err != nil {
		return err
	}
	err = await(r.LeadershipTransferToServer(to.ID, to.Address), sc.raftStopped)
	refused := errors.Is(err, raft.ErrLeadershipTransferInProgress) || errors.Is(err, raft.ErrEnqueueTimeout)
	sc.offers.close(to.ID, !refused, r.CurrentTerm())
	if err != nil {
		return fmt.Errorf("to %s: %w", to.ID, err)
	}
	return nil
}

// offerSoon hands leadership to a voter whose disk has room, while its caller goes on.
func (sc *succession) offerSoon(to []raft.Server) {
	if !sc.beginTask() {
		return
	}
	go func() {
		defer sc.tasks.Done()
		sc.logger.Warn("handing leadership over, since this disk has too little space")
		if err := sc.offer(sc.raft.Load(), to); err != nil {
			sc.logger.Warn("leadership was not handed over", "error", err)
		}
	}()
}

// HandOver moves leadership to another voter, so that a planned stop costs no
// election timeout. On a node that does not lead, or has no voter left to offer its
// leadership to, it does nothing; Close calls it too.
func (sc *succession) HandOver(ctx context.Context) {
	r := sc.raft.Load()
	if r == nil || r.State() != raft.Leader || !sc.canHandOver(r) {
		return
	}
	done := make(chan error, 1)
	go func() { done <- sc.offer(r, sc.successors(r)) }()
	select {
	case err := <-done:
		if err != nil {
			sc.logger.Warn("leadership was not handed over", "error", err)
		}
	case <-ctx.Done():
		sc.logger.Warn("leadership was not handed over in time")
	}
}

// canHandOver reports whether this node, which leads, is handing over or may try to.
func (sc *succession) canHandOver(r *raft.Raft) bool { return sc.mayOffer(sc.successors(r)) }

// mayOffer reports whether the leadership is being offered, or may be to one of the servers.
func (sc *succession) mayOffer(to []raft.Server) bool {
	return sc.offers.left(sc.raft.Load().CurrentTerm(), to)
}

// successors returns the other voters, the best first: one that answers, with the longest log.
func (sc *succession) successors(r *raft.Raft) []raft.Server {
	var list []raft.Server
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter && s.ID != sc.serverID {
			list = append(list, s)
		}
	}
	silent := func(s raft.Server) bool { return time.Since(sc.peers.LastAck(s.ID)) > sc.patience }
	slices.SortStableFunc(list, func(a, b raft.Server) int {
		return cmp.Or(boolOrder(silent(a))-boolOrder(silent(b)), cmp.Compare(sc.peers.Match(b.ID), sc.peers.Match(a.ID)))
	})
	return list
}

// replaceable reports whether this node leads and a quorum has answered it
// lately: another could lead in its place. Raft keeps a leader whose
// disk stalls, since its heartbeats do not pass the disk.
func (sc *succession) replaceable() bool {
	r := sc.raft.Load()
	if r == nil || r.State() != raft.Leader {
		return false
	}
	voters, reached := 0, 0
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == sc.serverID || time.Since(sc.peers.LastAck(s.ID)) < sc.patience {
			reached++
		}
	}
	return voters > 1 && reached > voters/2
}
