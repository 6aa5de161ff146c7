package reads

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/event"
)

// errLeadershipChanged means that the term or the leader changed while this node was confirming its leadership for a
// read. The voters' answers are valid only in the term in which the node asked.
var errLeadershipChanged = errors.New("leadership changed during the read round")

// askAgain is how long the leader waits for the voters to confirm its leadership for a read. It then asks again and
// also sends heartbeats, because a broken connection may have dropped its first messages.
const askAgain = 100 * time.Millisecond

// Leadership has the methods of raft.Raft that the leader needs to confirm its leadership for a read.
type Leadership interface {
	State() raft.RaftState
	CurrentTerm() uint64
	CommitIndex() uint64
	VerifyLeader() raft.Future
	GetConfiguration() raft.ConfigurationFuture
}

// rounds groups this node's messages to its followers into numbered rounds. The leader can then tell whether a follower
// has answered a message that was sent after a read began. See transport.Rounds.
type rounds interface {
	// Begin starts a round: messages sent from now on belong to it.
	Begin() uint64
	// Acked returns the latest round in which the voter answered a message. An answer counts only if it has the
	// same term as the message.
	Acked(id raft.ServerID) uint64
	// Changed returns a channel that is closed when a follower acknowledges a newer round.
	Changed() <-chan struct{}
}

// readIndexes finds the index that a linearizable read has to wait for.
//
// raft.VerifyLeader is not enough, for two reasons. It counts answers to heartbeats that were sent before the read
// arrived. And a new leader's commit index may be behind the last entry that the previous leader acknowledged. So the
// leader must first apply a command from its own term (see the field established). Then it records its term and commit
// index, and begins a round of messages to the voters. The round succeeds if a majority of the voters answer messages
// of that round, and the term has not changed at the end.
//
// In a round, the leader asks each voter for its term. The voter answers from memory. That costs a third as much as
// a heartbeat, which passes through Raft on both nodes, and it is equally safe. A voter stores a newer term before
// it votes in that term. So a voter that still reports the leader's term had not voted for a later leader when the
// round began. Answers to Raft's own calls in the round count too. The leader falls back to heartbeats if an answer
// is missing or is an error.
//
// Reads that arrive during a round share the next round. If the quorum is distant, that round starts
// before the earlier rounds have ended.
type readIndexes struct {
	raft   Leadership
	rounds rounds
	// ask asks a voter for its term. The done callback is called once, from any goroutine.
	ask         func(id raft.ServerID, done func(term uint64, err error))
	local       raft.ServerID
	established func() uint64 // the term of the last command that was applied here
	distances   *shared.Distances
	tasks       *sync.WaitGroup

	mu          sync.Mutex
	running     bool // the goroutine of readIndexes.run is active
	overlapping int  // the number of leadership checks (rounds) that run in their own goroutines
	waiting     []chan readIndex
}

type readIndex struct {
	index uint64
	err   error
}

// get returns the Raft index that a linearizable read must wait for. The index covers every commit that was
// acknowledged before the call. Only the leader can answer. Other nodes return the error not_leader.
func (r *readIndexes) get(ctx context.Context) (uint64, error) {
	result := make(chan readIndex, 1)
	r.mu.Lock()
	r.waiting = append(r.waiting, result)
	if !r.running {
		r.running = true
		r.tasks.Add(1)
		go r.run()
	}
	r.mu.Unlock()
	select {
	case got := <-result:
		return got.index, got.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// run answers the waiting reads in batches, with one leadership check (round) for each batch. It returns when no read
// waits. Each round has a timeout, so the goroutine ends by itself.
func (r *readIndexes) run() {
	defer r.tasks.Done()
	for {
		r.mu.Lock()
		batch := r.waiting
		r.waiting = nil
		if len(batch) == 0 {
			r.running = false
			r.mu.Unlock()
			return
		}
		count, gap := r.distances.Overlap()
		if r.overlapping >= 2*count { // start no parallel round: the voters are near, or much slower than measured
			r.mu.Unlock()
			r.answer(batch)
			continue
		}
		r.overlapping++
		r.mu.Unlock()
		r.tasks.Go(func() {
			r.answer(batch)
			r.mu.Lock()
			defer r.mu.Unlock()
			r.overlapping--
		})
		time.Sleep(gap)
	}
}

// answer confirms once that this node still leads. It then sends each read the Raft index to wait for, or the error.
func (r *readIndexes) answer(reads []chan readIndex) {
	index, err := r.round()
	for _, result := range reads {
		result <- readIndex{index, err}
	}
}

// maxRound is the timeout of a round, in which the leader asks the voters to confirm its leadership. The timeout is
// much longer than Raft's leader lease. A leader that reaches no quorum for this long has lost its leadership anyway.
const maxRound = 2 * time.Second

func (r *readIndexes) round() (uint64, error) {
	term := r.raft.CurrentTerm()
	if r.raft.State() != raft.Leader {
		return 0, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	if r.established() != term {
		return 0, event.Errorf(event.CodeUnavailable, "the leader of term %d has not applied a command of its term yet", term)
	}
	index := r.raft.CommitIndex()
	round := r.rounds.Begin()
	if err := r.awaitQuorum(round, term); err != nil {
		return 0, err
	}
	if r.raft.State() != raft.Leader || r.raft.CurrentTerm() != term {
		return 0, event.Errorf(event.CodeNotLeader, "%v", errLeadershipChanged)
	}
	return index, nil
}

// maxAnswers is how many of the voters' answers can be buffered until awaitQuorum reads them.
const maxAnswers = 8

func (r *readIndexes) awaitQuorum(round, term uint64) error {
	timeout := time.NewTimer(maxRound)
	defer timeout.Stop()
	confirmed := map[raft.ServerID]bool{r.local: true}
	answers := make(chan answeredTerm, maxAnswers)
	for first := true; ; first = false {
		voters, err := r.voters()
		if err != nil {
			return err
		}
		r.askVoters(voters, answers)
		if !first {
			_ = r.raft.VerifyLeader() // only triggers heartbeats; the result is not used
		}
		again := time.NewTimer(askAgain + r.distances.ToQuorum())
		for waiting := true; waiting; {
			changed := r.rounds.Changed()
			if r.quorum(voters, confirmed, round) {
				again.Stop()
				return nil
			}
			if r.raft.CurrentTerm() != term || r.raft.State() != raft.Leader {
				again.Stop()
				return event.Errorf(event.CodeNotLeader, "%v", errLeadershipChanged)
			}
			select {
			case a := <-answers:
				if a.err != nil {
					_ = r.raft.VerifyLeader()
				} else if a.term == term {
					confirmed[a.id] = true
				}
			case <-changed:
			case <-again.C:
				waiting = false
			case <-timeout.C:
				again.Stop()
				return event.Errorf(event.CodeUnavailable, "no quorum answered the leader within %v; check that a majority of the nodes are reachable", maxRound)
			}
		}
	}
}

// answeredTerm is a voter's answer to a request for its term.
type answeredTerm struct {
	id   raft.ServerID
	term uint64
	err  error
}

// askVoters asks the other voters for their terms. It drops an answer if the channel is full. That is harmless, because
// awaitQuorum has either returned or will ask again.
func (r *readIndexes) askVoters(voters []raft.ServerID, answers chan<- answeredTerm) {
	for _, id := range voters {
		if id == r.local {
			continue
		}
		r.ask(id, func(term uint64, err error) {
			select {
			case answers <- answeredTerm{id, term, err}:
			default:
			}
		})
	}
}

// quorum reports whether a majority of the voters has confirmed this node's leadership in the given round of messages.
// This node counts only if it is a voter.
func (r *readIndexes) quorum(voters []raft.ServerID, confirmed map[raft.ServerID]bool, round uint64) bool {
	answered := 0
	for _, id := range voters {
		if confirmed[id] || r.rounds.Acked(id) >= round {
			answered++
		}
	}
	return answered > len(voters)/2
}

func (r *readIndexes) voters() ([]raft.ServerID, error) {
	future := r.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return nil, event.Errorf(event.CodeUnavailable, "read the configuration: %v", err)
	}
	var voters []raft.ServerID
	for _, s := range future.Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s.ID)
		}
	}
	return voters, nil
}
