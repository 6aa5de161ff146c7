package consensus

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

// How long an answer may take before the outcome is reported as unknown. It
// covers an election (about one second) and a snapshot's pause with room.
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

// SubmitAs is Submit for a caller whose rights are checked. If some are taken away before a
// commit is executed, a commit without a session is checked again here, and comes after the others.
// One with a session is unavailable: its sender may repeat it under its sequence.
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

// sealRoom is the usual growth of a commit by its seal: 24 bytes for one event,
// and the waiter.
const sealRoom = 48

// route hands sealed commits of a submission to the proposer, here or on the leader's node.
func (w *writes) route(s *submission, items []queued) {
	if items = w.withinLevel(items); len(items) == 0 {
		return
	}
	err := w.admit()
	if err == nil {
		items, err = w.handOn(s, items)
	}
	if err != nil {
		refuseAll(items, w.nameLeader(err))
	}
}

// handOn hands commits to the leader. With an error it returns those that it is for.
func (w *writes) handOn(s *submission, items []queued) ([]queued, *event.Error) {
	r := w.raft.Load()
	if r == nil {
		return items, event.Errorf(event.CodeUnavailable, "the node is starting")
	}
	if term := w.leadsIn(); term != 0 {
		return w.propose(s, items, term)
	}
	term := r.CurrentTerm() // should the leader be of another one, it refuses
	switch _, leader := r.LeaderWithID(); leader {
	case "":
		return items, event.Errorf(event.CodeUnavailable, "no leader is known")
	case w.serverID:
		return items, errNotReadyToLead()
	default:
		return items, w.forward(leader, term, s, items)
	}
}

// propose puts this node's own commits into its proposer's queue. The node leads. With an
// error it returns those that it is for.
func (w *writes) propose(s *submission, items []queued, term uint64) ([]queued, *event.Error) {
	if !s.handTo(term, true, items) {
		return items, errNotReadyToLead()
	}
	return w.enqueue(items, term)
}

// enqueue puts sealed commits into this node's proposer's queue for a term, 0 for any, those
// of them that are not refused here. The node leads. With an error it returns those that it
// is for.
func (w *writes) enqueue(items []queued, term uint64) ([]queued, *event.Error) {
	if items = w.withSpace(items); len(items) == 0 {
		return nil, nil
	}
	if items = w.withAdmission(items); len(items) == 0 {
		return nil, nil
	}
	return items, w.proposer.enqueue(items, term)
}

// maxUnflushedBytes is where a node whose disk does not follow stops to accept
// commits. Apply goes on, unless memory is short: see awaitFlushRoom.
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
