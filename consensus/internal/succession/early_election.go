package succession

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

// If the leader's process exits, its host closes the open connections and refuses new connections. A follower that sees
// both signs starts an election early. Raft's timeouts are meant for unreachable hosts, and take ten times as long. One
// sign alone is not enough: a network fault can also close a connection, and a host also refuses connections before its
// node has started.
//
// A firewall can cause both signs for a single follower. Raft's pre-vote would normally catch that. But an early
// election must skip it, because voters refuse it until their own timeout expires. So the follower runs its own
// pre-vote (peercall.KindPreVote). It starts the election only if a majority of the voters have also lost the leader, and their
// logs are not longer than its own.
//
// The followers request pre-votes in turn, in the order of their ids. A follower that has granted a pre-vote does not
// become a candidate, because two candidates could split the vote.
const (
	// A follower checks several times whether the leader's port refuses connections. When a process exits, its port may
	// close a moment later than its open connections.
	goneChecks = 6
	goneEvery  = 20 * time.Millisecond
	// After the leader's exit, the followers take turns to ask for pre-votes. successorTurn is the length of one turn,
	// before the network's round-trip time is added.
	successorTurn = 80 * time.Millisecond
	preVoteEvery  = 10 * time.Millisecond
)

// lostLeader records that a follower has detected the exit of its leader's process.
type lostLeader struct {
	leader  raft.ServerID
	yielded atomic.Bool // this node has granted its pre-vote to another follower
}

// earlyElector is a Raft transport that can make Raft start an election.
type earlyElector interface{ Stand() }

// HungUp is called by the network when an incoming Raft connection from another node has closed.
func (sc *Succession) HungUp() {
	wakeup.Send(sc.hungUp)
}

// WatchLeader checks whether the leader's process has exited, each time an incoming Raft connection closes.
func (sc *Succession) WatchLeader(r *raft.Raft) {
	defer sc.Tasks.Done()
	for {
		select {
		case <-sc.hungUp:
			sc.electEarly(r)
		case <-sc.Lifetime.Done():
			return
		}
	}
}

// electEarly starts an election without waiting for Raft's timeout, if the leader's process has exited.
func (sc *Succession) electEarly(r *raft.Raft) {
	_, leader := r.LeaderWithID()
	transport, able := sc.peers.Transport().(earlyElector)
	if !able || leader == "" || leader == sc.ServerID || !sc.Votes() {
		return
	}
	for check := 1; !sc.peers.Gone(leader); check++ {
		if check == goneChecks || !sc.Pause(goneEvery) {
			return
		}
	}
	v := &lostLeader{leader: leader}
	sc.lostLeader.Store(v)
	defer sc.lostLeader.Store(nil)

	voters := votersOf(r)
	followers := slices.DeleteFunc(slices.Clone(voters), func(id raft.ServerID) bool { return id == leader })
	quorum := len(voters)/2 + 1
	// Extend each follower's turn by 2.5 round trips. A pre-vote takes one round trip, and the voter may need 1.5 more
	// to see that the leader's process has exited.
	turn := successorTurn + sc.Distances.ToNearest(quorum, followers)*5/2
	allAsked := time.Now().Add(time.Duration(len(followers)) * turn)
	rank := max(0, slices.Index(followers, sc.ServerID))
	if sc.Pause(time.Duration(rank)*turn) && sc.awaitPreVotes(r, v, followers, quorum, turn) {
		sc.Logger.Info("the leader's process has ended, so this node stands for election", "leader", leader)
		transport.Stand()
	}
	sc.Pause(time.Until(allAsked)) // later followers may need this node's pre-vote
}

// votersOf returns the sorted ids of the voters.
func votersOf(r *raft.Raft) (voters []raft.ServerID) {
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s.ID)
		}
	}
	slices.SortFunc(voters, cmp.Compare)
	return voters
}

// awaitPreVotes reports whether a quorum, including this node, grants pre-votes during this node's turn. It asks
// repeatedly, because the other followers may notice the leader's exit a moment later.
func (sc *Succession) awaitPreVotes(r *raft.Raft, v *lostLeader, followers []raft.ServerID, quorum int, turn time.Duration) bool {
	term := r.CurrentTerm()
	leaderless := func() bool {
		_, leader := r.LeaderWithID()
		return (leader == "" || leader == v.leader) && r.State() == raft.Follower && r.CurrentTerm() == term
	}
	granted := map[raft.ServerID]bool{sc.ServerID: true}
	grants := make(chan raft.ServerID, len(followers))
	over, again := time.After(turn), time.After(0)
	for len(granted) < quorum {
		select {
		case <-again:
			if v.yielded.Load() || !leaderless() {
				return false
			}
			for _, id := range followers {
				if !granted[id] {
					sc.askPreVote(id, v.leader, r.LastIndex(), grants)
				}
			}
			again = time.After(preVoteEvery)
		case id := <-grants:
			granted[id] = true
		case <-over:
			return false
		case <-sc.Closing:
			return false
		}
	}
	return leaderless()
}

// askPreVote asks a voter whether it would vote for this node. If so, it sends the voter's id to the grants channel.
func (sc *Succession) askPreVote(voter, leader raft.ServerID, lastIndex uint64, grants chan<- raft.ServerID) {
	question := append(binary.AppendUvarint(nil, lastIndex), leader...)
	sc.peers.Go(voter, peercall.KindPreVote, question, func(reply []byte, err error) {
		if err == nil && slices.Equal(reply, []byte{peercall.ReplyOK}) {
			select {
			case grants <- voter:
			default: // the channel is full; awaitPreVotes asks this voter again
			}
		}
	})
}

// ServePreVote answers the pre-vote request of a follower that wants to start an early election.
func (sc *Succession) ServePreVote(question []byte) (reply []byte) {
	lastIndex, size := binary.Uvarint(question)
	if size <= 0 {
		return peercall.ErrorReply(event.Errorf(event.CodeInvalid, "the question lacks the last index"))
	}
	r, v := sc.Raft.Load(), sc.lostLeader.Load()
	_, leader := r.LeaderWithID()
	lost := leader == "" || v != nil && v.leader == leader && string(leader) == string(question[size:])
	if !lost || r.State() != raft.Follower || r.LastIndex() > lastIndex {
		return peercall.ErrorReply(event.Errorf(event.CodeCheckFailed, "this node has a leader or a longer log, or stands itself"))
	}
	if v != nil {
		v.yielded.Store(true)
	}
	return []byte{peercall.ReplyOK}
}
