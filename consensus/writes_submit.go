package consensus

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

// answerPatience is how long a commit waits for its result before the outcome is reported as unknown. It is well above
// the time of an election (about one second) or of a snapshot's install.
const answerPatience = 10 * time.Second

// Submit executes commits in their order. Each is the wire form of an
// edri.v1.Commit as it came from a client; it is checked here, sealed and handed
// to the leader, wherever that is.
//
// done is called exactly once for each commit, from any goroutine, possibly
// before Submit returns, and must not block: it may run on the goroutine that
// applies. The commits' bytes must not be changed until then.
//
// A commit that is refused here has not consumed its session's sequence.
func (w *writes) Submit(commits [][]byte, done Done) { w.SubmitAs(Caller{}, commits, done) }

// SubmitAs is like Submit, but checks the caller's permissions. Permissions may be revoked before a commit is executed.
// A commit without a session is then checked and submitted again, after the other commits. A commit with a session
// fails with unavailable, and its sender may retry it with the same sequence.
func (w *writes) SubmitAs(caller Caller, commits [][]byte, done Done) {
	if spans.On() {
		done = inSpans(w.lifetime, commits, done)
	}
	sub := w.waiters.enter(&submission{
		deadline: time.Now().Add(answerPatience), done: done, caller: caller, commits: commits,
	}, len(commits))
	if sub == nil {
		for i := range commits {
			done(i, nil, event.Errorf(event.CodeUnavailable, "the node is stopping"))
		}
		return
	}
	w.route(sub, w.seal(sub, commits))
}

// seal checks and seals the commits of a submission, and refuses those that may not be executed.
func (w *writes) seal(sub *submission, commits [][]byte) []queued {
	permit := w.permitOf(sub.caller)
	defer permit.close()
	size := 0
	for _, c := range commits {
		size += len(c)
	}
	sealed := make([]byte, 0, size+len(commits)*sealRoom)
	items := make([]queued, 0, len(commits))
	for i, c := range commits {
		info, err := w.machines.CheckCommit(c, w.limits)
		if err == nil {
			err = w.permit(&permit, sub.caller, c)
		}
		if err != nil {
			sub.refused(i, event.AsError(err))
			continue
		}
		start := len(sealed)
		sealed = permit.appendTo(sealed, c, info, sub.first+uint64(i))
		items = append(items, queued{commit: sealed[start:len(sealed):len(sealed)], from: sub, index: i, held: info.Held, repeatable: info.Session != 0})
	}
	return items
}

// sealRoom estimates how many bytes the seal adds to a commit: 24 for one event's fingerprint, plus the waiter id.
const sealRoom = 48

// route hands sealed commits of a submission to the proposer, here or on the leader's node.
func (w *writes) route(s *submission, items []queued) {
	if items = w.withinLevel(items); len(items) == 0 {
		return
	}
	err := w.admit()
	if err == nil {
		items, err = w.passToLeader(s, items)
	}
	if err != nil {
		refuseAll(items, w.nameLeader(err))
	}
}

// passToLeader passes commits to the leader. On an error, it also returns the commits that the caller must refuse.
func (w *writes) passToLeader(s *submission, items []queued) ([]queued, *event.Error) {
	r := w.raft.Load()
	if r == nil {
		return items, event.Errorf(event.CodeUnavailable, "the node is starting")
	}
	if term := w.leadsIn(); term != 0 {
		return w.propose(s, items, term)
	}
	term := r.CurrentTerm() // a leader of a different term refuses the commits
	switch _, leader := r.LeaderWithID(); leader {
	case "":
		return items, event.Errorf(event.CodeUnavailable, "no leader is known")
	case w.serverID:
		return items, errNotReadyToLead()
	default:
		return items, w.forward(leader, term, s, items)
	}
}

// propose queues commits that were submitted on this node, which must be the leader. On an error, it also returns the
// commits that the caller must refuse.
func (w *writes) propose(s *submission, items []queued, term uint64) ([]queued, *event.Error) {
	if !s.handTo(term, true, items) {
		return items, errNotReadyToLead()
	}
	return w.enqueue(items, term)
}

// enqueue checks disk space and admission, and queues the accepted commits for the given term (0 means any term). This
// node must be the leader. On an error, it also returns the commits that the caller must refuse.
func (w *writes) enqueue(items []queued, term uint64) ([]queued, *event.Error) {
	if items = w.withSpace(items); len(items) == 0 {
		return nil, nil
	}
	if items = w.withAdmission(items); len(items) == 0 {
		return nil, nil
	}
	return items, w.proposer.enqueue(items, term)
}

// A node refuses new commits while more than maxUnflushedBytes wait for its disk. Apply continues, unless memory is
// short: see awaitFlushRoom.
const maxUnflushedBytes = 128 << 20

func (w *writes) admit() *event.Error {
	if dirty := w.core.Load().DirtyBytes(); dirty > maxUnflushedBytes {
		return event.Errorf(event.CodeOverloaded, "%d bytes wait to be written to the disk, and the limit is %d; try again later", dirty, maxUnflushedBytes)
	}
	return nil
}

func errNotReadyToLead() *event.Error {
	return event.Errorf(event.CodeUnavailable, "the leader is not ready to propose; ask it again")
}
