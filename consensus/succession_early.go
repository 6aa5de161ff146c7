package consensus

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

// If the leader's process ends, its host closes its connections and refuses new ones. A follower
// that sees both stands for election early: Raft's timeouts, which are there for hosts that
// vanish, take ten times as long. Neither alone means that the leader is dead: a connection also
// ends by a fault of the network, and a port is refused before its node has started.
//
// A firewall can show both to one follower. And an early election skips Raft's pre-vote, which
// voters refuse until their own timeout. So the follower holds a pre-vote of its own (kindPreVote):
// it stands only if a majority has lost the leader too, and has no longer log. Members of feature
// level 3 or below do not know the question; then Raft's timeouts decide.
//
// The followers ask one after the other, in the order of their ids. A follower that has granted
// a pre-vote does not stand itself: if both stood, each could get one vote.
const (
	// The port is closed a moment after the connections, or before them.
	goneChecks = 6
	goneEvery  = 20 * time.Millisecond
	// successorTurn is the time in which a follower asks for pre-votes, if all members are near.
	successorTurn = 80 * time.Millisecond
	preVoteEvery  = 10 * time.Millisecond
)

// lostLeader is a follower's finding that its leader's process has ended.
type lostLeader struct {
	leader  raft.ServerID
	yielded atomic.Bool // it has granted another follower its pre-vote
}

// earlyElector is a transport of Raft that can have Raft stand for election.
type earlyElector interface{ Stand() }

// HungUp is told by the network that another node has ended a connection on which its Raft
// called this one.
func (sc *succession) HungUp() {
	wakeup.Send(sc.hungUp)
}

// watchLeader checks the leader whenever a connection has ended.
func (sc *succession) watchLeader(r *raft.Raft) {
	defer sc.tasks.Done()
	for {
		select {
		case <-sc.hungUp:
			sc.electEarly(r)
		case <-sc.lifetime.Done():
			return
		}
	}
}

// electEarly stands for election if the leader's process has ended.
func (sc *succession) electEarly(r *raft.Raft) {
	_, leader := r.LeaderWithID()
	transport, able := sc.peers.Transport().(earlyElector)
	if !able || leader == "" || leader == sc.serverID || !sc.votes() {
		return
	}
	for check := 1; !sc.peers.Gone(leader); check++ {
		if check == goneChecks || !sc.pause(goneEvery) {
			return
		}
	}
	v := &lostLeader{leader: leader}
	sc.lostLeader.Store(v)
	defer sc.lostLeader.Store(nil)

	voters := votersOf(r)
	followers := slices.DeleteFunc(slices.Clone(voters), func(id raft.ServerID) bool { return id == leader })
	quorum := len(voters)/2 + 1
	// A pre-vote takes one round trip. The voter may need one and a half more to see that the leader's process has ended.
	turn := successorTurn + sc.distances.toNearest(quorum, followers)*5/2
	allAsked := time.Now().Add(time.Duration(len(followers)) * turn)
	rank := max(0, slices.Index(followers, sc.serverID))
	if sc.pause(time.Duration(rank)*turn) && sc.awaitPreVotes(r, v, followers, quorum, turn) {
		sc.logger.Info("the leader's process has ended, so this node stands for election", "leader", leader)
		transport.Stand()
	}
	sc.pause(time.Until(allAsked)) // later followers may need this node's pre-vote
}

// votersOf returns the ids of the voters in their order.
func votersOf(r *raft.Raft) (voters []raft.ServerID) {
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s.ID)
		}
	}
	slices.SortFunc(voters, cmp.Compare)
	return voters
}

// awaitPreVotes reports whether a quorum, this node included, grants pre-votes within its turn.
// It asks repeatedly, since the others may notice the leader's end a moment later.
func (sc *succession) awaitPreVotes(r *raft.Raft, v *lostLeader, followers []raft.ServerID, quorum int, turn time.Duration) bool {
	term := r.CurrentTerm()
	leaderless := func() bool {
		_, leader := r.LeaderWithID()
		return (leader == "" || leader == v.leader) && r.State() == raft.Follower && r.CurrentTerm() == term
	}
	granted := map[raft.ServerID]bool{sc.serverID: true}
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
		case <-sc.closing:
			return false
		}
	}
	return leaderless()
}

// askPreVote asks one voter, and sends its id to the channel if it agrees.
func (sc *succession) askPreVote(voter, leader raft.ServerID, lastIndex uint64, grants chan<- raft.ServerID) {
	question := append(binary.AppendUvarint(nil, lastIndex), leader...)
	sc.peers.Go(voter, kindPreVote, question, func(reply []byte, err error) {
		if err == nil && slices.Equal(reply, []byte{replyOK}) {
			select {
			case grants <- voter:
			default: // the voter is asked again
			}
		}
	})
}

// servePreVote answers a follower that wants to stand early.
func (sc *succession) servePreVote(question []byte) (reply []byte) {
	lastIndex, size := binary.Uvarint(question)
	if size <= 0 {
		return errorReply(event.Errorf(event.CodeInvalid, "the question lacks the last index"))
	}
	r, v := sc.raft.Load(), sc.lostLeader.Load()
	_, leader := r.LeaderWithID()
	lost := leader == "" || v != nil && v.leader == leader && string(leader) == string(question[size:])
	if !lost || r.State() != raft.Follower || r.LastIndex() > lastIndex {
		return errorReply(event.Errorf(event.CodeCheckFailed, "this node has a leader or a longer log, or stands itself"))
	}
	if v != nil {
		v.yielded.Store(true)
	}
	return []byte{replyOK}
}
