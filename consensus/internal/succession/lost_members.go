package succession

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
)

// If a host fails, it sends nothing more, and connections to it stay open. Calls on these connections would time
// out only after several seconds, although the cluster recovers in one second. So each node cancels its calls to a
// member that it considers lost, and the leader reports lost members to clients.
//
// The leader considers a member lost if the member does not answer heartbeats. A follower considers its former
// leader lost if another node leads and the former leader does not answer a request. After a planned transfer the
// former leader still answers, so it can finish its calls.
//
// Marking a member as lost only stops calls from waiting. It causes no election, and no result depends on it.

// establishLook is how often a new leader checks whether it has applied a command from its own term.
const establishLook = 2 * time.Millisecond

// losses tracks the nodes that have stopped answering this node (lost nodes), so that calls to them can be cancelled.
type losses struct {
	mu       sync.Mutex
	leader   raft.ServerID // empty if no leader is known
	lost     []string      // the ids of the nodes that do not answer; empty unless this node leads
	outdated chan struct{} // closed when the leader or the list of lost nodes changes; nil until needed
	contacts map[raft.ServerID]contact
}

// contact holds a context that is cancelled when another node stops answering.
type contact struct {
	ctx context.Context
	end context.CancelFunc
}

// takeover records when this node became the leader, and which node led before.
type takeover struct {
	term uint64
	at   time.Time
	from raft.ServerID // the previous leader, or empty if unknown
}

// LostMembers returns the members that do not answer this leader. On a follower the list is empty. The caller must not
// modify the list. The returned channel is closed when the list or the leader changes.
func (sc *Succession) LostMembers() (serverIDs []string, outdated <-chan struct{}) {
	l := &sc.losses
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.outdated == nil {
		l.outdated = make(chan struct{})
	}
	return l.lost, l.outdated
}

// UntilLost returns a context that is cancelled the next time this node finds that the given node has stopped
// answering.
func (sc *Succession) UntilLost(id raft.ServerID) context.Context {
	l := &sc.losses
	l.mu.Lock()
	defer l.mu.Unlock()
	c, ok := l.contacts[id]
	if !ok {
		c.ctx, c.end = context.WithCancel(context.Background())
		l.contacts[id] = c
	}
	return c.ctx
}

// lose cancels this node's calls to a node that has stopped answering.
func (l *losses) lose(id raft.ServerID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c, ok := l.contacts[id]; ok {
		delete(l.contacts, id)
		c.end()
	}
}

func (l *losses) publish(leader raft.ServerID, lost []string) {
	l.mu.Lock()
	was := l.lost
	if l.outdated != nil && (leader != l.leader || !slices.Equal(lost, was)) {
		close(l.outdated)
		l.outdated = nil
	}
	l.leader, l.lost = leader, lost
	l.mu.Unlock()
	for _, id := range lost {
		if !slices.Contains(was, id) {
			l.lose(raft.ServerID(id))
		}
	}
}

// WatchLosses records in sc.losses which nodes have stopped answering. On a follower, it sleeps until the leader
// changes.
func (sc *Succession) WatchLosses(r *raft.Raft) {
	defer sc.Tasks.Done()
	changes := leaderChanges(r)
	var former raft.ServerID
	var own takeover
	for {
		_, leader := r.LeaderWithID()
		if term := r.CurrentTerm(); leader == sc.ServerID && term != own.term {
			own = takeover{term: term, at: time.Now(), from: former}
		}
		if leader != "" && leader != former {
			if former != "" && former != sc.ServerID {
				sc.loseIfSilent(former)
			}
			former = leader
		}
		var lost []string
		var again <-chan time.Time
		if leader == sc.ServerID {
			var valid time.Duration
			lost, valid = sc.silentMembers(r, own)
			again = time.After(valid)
		}
		sc.losses.publish(leader, lost)
		select {
		case <-changes:
		case <-again:
		case <-sc.Closing:
			return
		}
	}
}

// loseIfSilent tests whether a former leader is still reachable, by asking for its term. If no answer comes soon, it
// cancels all calls to that node.
func (sc *Succession) loseIfSilent(id raft.ServerID) {
	late := time.AfterFunc(sc.heartbeat/5+sc.Distances.To(id), func() { sc.losses.lose(id) })
	sc.peers.Go(id, peercall.KindTerm, nil, func(_ []byte, err error) {
		if err == nil {
			late.Stop()
		}
	})
}

// silentMembers returns the members that do not answer this leader, and how long the result stays valid.
func (sc *Succession) silentMembers(r *raft.Raft, own takeover) (ids []string, valid time.Duration) {
	if !sc.Leads() {
		return nil, establishLook
	}
	valid = sc.patience
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.ID == sc.ServerID {
			continue
		}
		// Other nodes answer heartbeats only once this node leads, so their timeout starts when this node became the
		// leader. The former leader's timeout starts at its last message instead. After an election, that timeout has
		// already expired.
		first := own.at.Add(sc.patience)
		if s.ID == own.from {
			first = r.LastContact().Add(sc.heartbeat)
		}
		if left := max(time.Until(sc.peers.LastAck(s.ID).Add(sc.patience)), time.Until(first)); left > 0 {
			valid = min(valid, left)
		} else {
			ids, valid = append(ids, string(s.ID)), min(valid, sc.heartbeat/2)
		}
	}
	if len(ids) > 0 && !sc.Replaceable() {
		return nil, valid // no quorum answers, so this node itself is disconnected or was paused
	}
	return ids, valid
}

// DialUntilLost opens a connection to another node. The connection is closed if that node stops answering.
func (sc *Succession) DialUntilLost(ctx context.Context, id raft.ServerID, dial func(context.Context, raft.ServerID) (net.Conn, error)) (net.Conn, error) {
	contact := sc.UntilLost(id)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(contact, cancel)()
	conn, err := dial(ctx, id)
	if err != nil {
		return nil, err
	}
	return &watchedConn{conn, context.AfterFunc(contact, func() {
		_ = conn.SetDeadline(time.Now()) // interrupts a blocked write, for which Close might wait
		_ = conn.Close()
	})}, nil
}

type watchedConn struct {
	net.Conn
	unwatch func() bool
}

// Close implements net.Conn.
func (c *watchedConn) Close() error {
	c.unwatch()
	return c.Conn.Close()
}
