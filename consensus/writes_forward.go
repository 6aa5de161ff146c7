package consensus

import (
	"encoding/binary"
	"errors"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
)

// forward sends commits to the leader, in order after the commits sent earlier. The leader replies once it has passed
// each commit to Raft or refused it. This node gets the results when it applies the commits itself, so they arrive even
// if the leader dies.
//
// If no reply comes, the commits may or may not be in the log. Commits with a session are safe to retry, so they get
// outcome_unknown at once. The other commits wait until the next leader's first entry decides their outcome (see
// waiters).
func (w *writes) forward(leader raft.ServerID, term uint64, s *submission, items []proposer.Queued) *event.Error {
	if !s.handTo(term, items) {
		return shared.ErrNotReadyToLead()
	}
	payload := proposer.AppendCommits(binary.AppendUvarint(nil, term), items)
	w.peers.Go(leader, peercall.KindCommits, payload, func(reply []byte, err error) {
		w.forwarded(items, reply, err)
	})
	return nil
}

// forwarded handles the leader's reply to forwarded commits, and passes any refusals to the callers.
func (w *writes) forwarded(items []proposer.Queued, reply []byte, err error) {
	if errors.Is(err, transport.ErrNotSent) {
		proposer.RefuseAll(items, event.Errorf(event.CodeUnavailable, "the leader cannot be reached: %v", err))
		return
	}
	if err != nil {
		giveUp(items)
		return
	}
	refusals, err := proposer.ParseRefusals(reply, len(items))
	if err != nil {
		w.env.Logger.Error("leader's answer to forwarded commits cannot be read", "error", err)
		return
	}
	for _, r := range refusals {
		items[r.Index].From.Refused(items[r.Index].Index, w.env.NameLeader(r.Err))
	}
}

// giveUp stops waiting for the commits that are safe to retry. Their callers get the error outcome_unknown, unless they
// already have an answer.
func giveUp(items []proposer.Queued) {
	for _, q := range items {
		if q.Repeatable {
			q.From.Refused(q.Index, proposer.ErrOutcomeUnknown(true))
		}
	}
}

// serve proposes the commits that another node forwarded. It proposes them only in the given Raft term.
func (w *writes) serve(term uint64, payload []byte, reply func([]byte)) {
	commits, err := proposer.ParseCommits(payload)
	if err != nil {
		reply(peercall.ErrorReply(event.Errorf(event.CodeInvalid, "%v", err)))
		return
	}
	frame := proposer.NewForwarded(len(commits), reply)
	items := make([]proposer.Queued, len(commits))
	for i, c := range commits {
		// The sender has checked the commit, but may run another version. Check again, because a commit that the nodes
		// cannot decode must not get into the log.
		info, err := w.machines.CheckSealed(c)
		if err != nil {
			reply(peercall.ErrorReply(event.Errorf(event.CodeInvalid, "forwarded commit %d: %v", i, err)))
			return
		}
		items[i] = proposer.Queued{Commit: c, From: frame, Index: i, Held: info.Held, Repeatable: info.Session != 0}
	}
	if len(items) == 0 {
		reply([]byte{peercall.ReplyOK})
		return
	}
	refusal := w.admit()
	switch {
	case refusal != nil:
	case w.env.Leads():
		items, refusal = w.enqueue(items, term)
	default:
		refusal = event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	if refusal != nil {
		proposer.RefuseAll(items, w.env.NameLeader(refusal))
	}
}
