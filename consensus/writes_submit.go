package consensus

import (
	"time"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

// Submit executes commits in the given order. Each commit is an encoded edri.v1.Commit, as a client sent it. This node
// checks the commits and passes them to the leader, which may be another node.
//
// The done callback is called exactly once for each commit, from any goroutine, possibly before Submit returns. It must
// not block, because it may run on the goroutine that applies Raft entries. Do not change a commit's bytes before its
// callback.
//
// If this node refuses a commit, the commit's sequence number in its client session stays unused.
func (w *writes) Submit(commits [][]byte, done Done) { w.SubmitAs(Caller{}, commits, done) }

// SubmitAs is like Submit, but checks the caller's permissions.
//
// Permissions may be revoked before a commit is executed. A commit without a session is then checked and submitted
// again, after the other commits. A commit with a session fails with the error code "unavailable", and its sender may
// retry it with the same sequence number.
func (w *writes) SubmitAs(caller Caller, commits [][]byte, done Done) {
	if spans.On() {
		done = inSpans(w.env.Lifetime, commits, done)
	}
	sub := w.waiters.enter(&submission{
		deadline: time.Now().Add(peercall.AnswerPatience), done: done, caller: caller, commits: commits,
	}, len(commits))
	if sub == nil {
		for i := range commits {
			done(i, nil, event.Errorf(event.CodeUnavailable, "the node is stopping"))
		}
		return
	}
	w.route(sub, w.seal(sub, commits))
}

// seal checks a caller's commits, and refuses the commits that may not be executed. It returns the other commits. To
// each of them it adds the data that the nodes need to apply it, such as the caller's identity.
func (w *writes) seal(sub *submission, commits [][]byte) []proposer.Queued {
	permit := w.permitOf(sub.caller)
	defer permit.close()
	size := 0
	for _, c := range commits {
		size += len(c)
	}
	sealed := make([]byte, 0, size+len(commits)*sealRoom)
	items := make([]proposer.Queued, 0, len(commits))
	for i, c := range commits {
		info, err := w.machines.CheckCommit(c, w.limits)
		if err == nil {
			err = w.permit(&permit, sub.caller, c)
		}
		if err != nil {
			sub.Refused(i, event.AsError(err))
			continue
		}
		start := len(sealed)
		sealed = permit.appendTo(sealed, c, info, sub.first+uint64(i))
		items = append(items, proposer.Queued{Commit: sealed[start:len(sealed):len(sealed)], From: sub, Index: i, Held: info.Held, Repeatable: info.Session != 0})
	}
	return items
}

// sealRoom estimates how many bytes writes.seal adds to a commit. The estimate covers 24 bytes of deduplication hashes
// for one event, plus the id of the call that waits for the result.
const sealRoom = 48

// route passes checked commits to the leader, which may be this node. If that fails, it reports the error to the
// commits' sender.
func (w *writes) route(s *submission, items []proposer.Queued) {
	if items = w.withinLevel(items); len(items) == 0 {
		return
	}
	err := w.admit()
	if err == nil {
		items, err = w.passToLeader(s, items)
	}
	if err != nil {
		proposer.RefuseAll(items, w.env.NameLeader(err))
	}
}

// passToLeader passes commits to the leader. On an error, it also returns the commits that the caller must refuse.
func (w *writes) passToLeader(s *submission, items []proposer.Queued) ([]proposer.Queued, *event.Error) {
	r := w.env.Raft.Load()
	if r == nil {
		return items, event.Errorf(event.CodeUnavailable, "the node is starting")
	}
	if term := w.env.LeadsIn(); term != 0 {
		return w.propose(s, items, term)
	}
	term := r.CurrentTerm() // a leader of a different term refuses the commits
	switch _, leader := r.LeaderWithID(); leader {
	case "":
		return items, event.Errorf(event.CodeUnavailable, "no leader is known")
	case w.env.ServerID:
		return items, shared.ErrNotReadyToLead()
	default:
		return items, w.forward(leader, term, s, items)
	}
}

// propose queues commits that were submitted on this node, which must be the leader. On an error, it also returns the
// commits that the caller must refuse.
func (w *writes) propose(s *submission, items []proposer.Queued, term uint64) ([]proposer.Queued, *event.Error) {
	if !s.handTo(term, items) {
		return items, shared.ErrNotReadyToLead()
	}
	return w.enqueue(items, term)
}

// enqueue checks the disk space, and lets the state machines refuse commits. It queues the accepted commits for the
// given term. This node must be the leader. On an error, it also returns the commits that the caller
// must refuse.
func (w *writes) enqueue(items []proposer.Queued, term uint64) ([]proposer.Queued, *event.Error) {
	if items = w.withSpace(items); len(items) == 0 {
		return nil, nil
	}
	if items = w.withAdmission(items); len(items) == 0 {
		return nil, nil
	}
	return items, w.proposer.Enqueue(items, term)
}

// A node refuses new commits while more than maxUnflushedBytes wait for its disk. It keeps applying committed entries,
// unless memory is short: see awaitFlushRoom.
const maxUnflushedBytes = 128 << 20

func (w *writes) admit() *event.Error {
	if dirty := w.env.Core.Load().DirtyBytes(); dirty > maxUnflushedBytes {
		return event.Errorf(event.CodeOverloaded, "%d bytes wait to be written to the disk, and the limit is %d; try again later", dirty, maxUnflushedBytes)
	}
	return nil
}
