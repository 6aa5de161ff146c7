package consensus

import (
	"crypto/rand"
	"encoding/binary"
	"sync"
	"time"

	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Done receives the outcome of the i-th commit passed to Submit. It gets either the encoded CommitResult or an error.
// The error says that the commit was not executed, or that its outcome is unknown. The result must not be modified.
type Done func(i int, result []byte, err *event.Error)

// submission is a list of commits whose results one caller waits for. Each commit has a waiter id, by which its result
// finds the caller. The ids are consecutive, starting at submission.first.
type submission struct {
	waiters  *waiters
	done     Done
	deadline time.Time
	first    uint64
	open     []owed // for each commit, whether it still needs an answer
	left     int

	// These two fields let the node submit a commit again if permissions change before it is executed. The list of
	// commits is set to nil once all of them are answered.
	caller  Caller
	commits [][]byte

	term    uint64 // the term in which the commits were passed to the leader; 0 until then
	skipped uint64 // how many snapshots this node had installed when the commits were passed on
}

// owed says whether the caller still waits for the answer to one commit.
type owed uint8

const (
	owesNothing owed = iota // the caller has its answer
	owesAnswer
	owesRepeatable // like owesAnswer, but the commit has a client session, so its sender can safely retry it
)

var _ proposer.Origin = (*submission)(nil)

// Settled implements origin. It does nothing, because the result arrives when this node applies the commit.
func (s *submission) Settled(int) {}

// Refused implements origin.
func (s *submission) Refused(i int, err *event.Error) { s.waiters.refuse(s, i, err) }

// waiters holds the commits that were submitted on this node and whose callers still wait for a result.
//
// A commit is answered when this node applies its entry. So the answer arrives even if the leader dies, and never
// before the commit's effects are visible on this node.
//
// Lost commits are detected by the entries' terms, which never decrease in a log. A commit may be proposed only in one
// term. If this node applies an entry of a later term without having seen the commit, then the commit is not in the
// log. It is refused, and its caller may send it again.
type waiters struct {
	mu      sync.Mutex
	next    uint64
	byID    map[uint64]*submission
	queue   []*submission // in order of deadline, since all submissions have the same timeout
	term    uint64        // term of the last command that this node has applied
	skipped uint64        // how often this node has skipped entries by installing a snapshot
	closed  bool

	sendAgain func([]outdated) // must not block; set before the first Submit
}

func newWaiters() *waiters {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand)
	// Ids start at a random value, so that they differ between nodes and between restarts. A commit from another
	// process then matches no call that waits on this node.
	return &waiters{next: binary.LittleEndian.Uint64(b[:]), byID: map[uint64]*submission{}}
}

// add registers a caller that waits for the results of n commits. The commits get consecutive ids, starting at
// submission.first. The result is nil once the node is closing.
func (w *waiters) add(n int, deadline time.Time, done Done) *submission {
	return w.enter(&submission{done: done, deadline: deadline}, n)
}

// enter registers s as waiting for the results of n commits, and gives the commits their ids. It returns nil once the
// node is closing.
func (w *waiters) enter(s *submission, n int) *submission {
	s.waiters, s.open, s.left = w, make([]owed, n), n
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	s.first = w.next
	w.next += uint64(n)
	for i := range n {
		s.open[i] = owesAnswer
		w.byID[s.first+uint64(i)] = s
	}
	w.queue = append(w.queue, s)
	return s
}

// handTo records that commits are about to be passed to the leader of a term, who proposes them only in that term.
// handTo returns false if this node has already seen a later term.
func (s *submission) handTo(term uint64, items []proposer.Queued) bool {
	w := s.waiters
	w.mu.Lock()
	defer w.mu.Unlock()
	if term < w.term {
		return false
	}
	s.term, s.skipped = term, w.skipped
	for _, q := range items {
		if q.Repeatable && s.open[q.Index] == owesAnswer {
			s.open[q.Index] = owesRepeatable
		}
	}
	return true
}

// answer holds the result or the error of one commit, until it is passed to the waiting caller.
type answer struct {
	sub    *submission
	index  int
	result []byte
	err    *event.Error
}

func (a answer) deliver() { a.sub.done(a.index, a.result, a.err) }

// takeLocked marks the commit with the given id as answered. It returns the commit's batch (submission) and its index
// in that batch, or false if no caller waits for the commit.
func (w *waiters) takeLocked(id uint64) (*submission, int, bool) {
	s, ok := w.byID[id]
	if !ok {
		return nil, 0, false
	}
	delete(w.byID, id)
	i := int(id - s.first)
	s.open[i] = owesNothing
	s.left--
	if s.left == 0 {
		s.commits = nil
	}
	return s, i, true
}

// Resolve passes the outcomes of applied entries to the callers that wait on this node. Pass the Raft term of the last
// command in these entries, or 0 if they had no command.
func (w *waiters) Resolve(outcomes []core.Outcome, term uint64) {
	var answers []answer
	var again []outdated
	w.mu.Lock()
	if len(w.byID) > 0 {
		answers = make([]answer, 0, min(len(outcomes), len(w.byID)))
		for _, o := range outcomes {
			if s := w.byID[o.Waiter]; s != nil && o.Outdated && o.Session == 0 {
				i := int(o.Waiter - s.first)
				again = append(again, outdated{caller: s.caller, commit: s.commits[i], index: i, done: s.done})
				w.takeLocked(o.Waiter)
			} else if s, i, ok := w.takeLocked(o.Waiter); ok {
				answers = append(answers, answerOf(s, i, o))
			}
		}
	}
	if term > w.term {
		w.term = term
		answers = w.endTermsLocked(answers)
	}
	w.mu.Unlock()
	for _, a := range answers {
		a.deliver()
	}
	if len(again) > 0 {
		w.sendAgain(again)
	}
}

// answerOf converts the outcome of an applied commit into the answer for its caller.
func answerOf(s *submission, i int, o core.Outcome) answer {
	if o.Outdated {
		// The commit was skipped because its checks had become outdated. Return an error instead of a result, so that
		// the client knows that the commit's sequence number is still unused.
		return answer{sub: s, index: i, err: failureOf(o.Result)}
	}
	return answer{sub: s, index: i, result: o.Result}
}

// endTermsLocked fails the commits that were passed to the leader of an earlier term. It appends an answer with an
// error for each such commit.
func (w *waiters) endTermsLocked(answers []answer) []answer {
	for _, s := range w.queue {
		if s.left == 0 || s.term == 0 || s.term >= w.term {
			continue
		}
		for i := range s.open {
			if err := s.lost(i); err != nil {
				w.takeLocked(s.first + uint64(i))
				answers = append(answers, answer{sub: s, index: i, err: err})
			}
		}
	}
	return answers
}

// lost returns the error for commit i if the leader's term has ended and this node has not applied the commit. It
// returns nil if the commit is already answered.
func (s *submission) lost(i int) *event.Error {
	switch {
	case s.open[i] == owesNothing:
		return nil
	case s.skipped != s.waiters.skipped: // a snapshot may contain the commit
		return proposer.ErrOutcomeUnknown(s.open[i] == owesRepeatable)
	}
	return event.Errorf(event.CodeUnavailable, "the leader was lost before it had stored the commit, which was not executed; send it again")
}

// Skip records that a snapshot was installed. This node never sees the outcomes of the entries that the snapshot
// covers.
func (w *waiters) Skip() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.skipped++
}

// refuse answers commit i of s with an error, unless that commit is already answered.
func (w *waiters) refuse(s *submission, i int, err *event.Error) {
	w.mu.Lock()
	_, _, ok := w.takeLocked(s.first + uint64(i))
	w.mu.Unlock()
	if ok {
		s.done(i, nil, err)
	}
}

// expire fails all commits that have waited past their deadline. Their callers get the error outcome_unknown.
func (w *waiters) expire(now time.Time) {
	w.giveUp(func(s *submission) bool { return s.left == 0 || now.After(s.deadline) })
}

// close answers all waiting commits with outcome_unknown, and refuses later commits.
func (w *waiters) close() {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	w.giveUp(func(*submission) bool { return true })
}

func (w *waiters) giveUp(due func(*submission) bool) {
	var answers []answer
	w.mu.Lock()
	for len(w.queue) > 0 && due(w.queue[0]) {
		s := w.queue[0]
		w.queue = w.queue[1:]
		for i, open := range s.open {
			if open != owesNothing {
				w.takeLocked(s.first + uint64(i))
				answers = append(answers, answer{sub: s, index: i, err: proposer.ErrOutcomeUnknown(open == owesRepeatable)})
			}
		}
	}
	w.mu.Unlock()
	for _, a := range answers {
		a.deliver()
	}
}
