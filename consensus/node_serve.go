package consensus

import (
	"bytes"
	"encoding/binary"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/event"
)

// Serve answers another node's request. It may call the reply callback from any goroutine. It gets the sender's server
// id if the sender's certificate proves that id, and "" otherwise.
func (n *Node) Serve(from raft.ServerID, kind byte, payload []byte, reply func([]byte)) {
	// A peer may still treat this node as the leader while this node is starting or stopping.
	if n.env.Raft.Load() == nil || !n.env.BeginTask() {
		reply(peercall.ErrorReply(event.Errorf(event.CodeUnavailable, "the node is starting or stopping")))
		return
	}
	if kind == peercall.KindReadIndex || kind == peercall.KindCommits {
		reply = n.withCommitNotice(reply)
	}
	switch kind { // requests that may block get their own goroutine
	case peercall.KindReadIndex:
		go func() {
			defer n.env.Tasks.Done()
			n.reads.ServeReadIndex(reply)
		}()
		return
	case peercall.KindEntries:
		request := bytes.Clone(payload)
		go func() {
			defer n.env.Tasks.Done()
			reply(n.archiving.source.serve(request))
		}()
		return
	case peercall.KindMembers:
		go func() {
			defer n.env.Tasks.Done()
			n.serveMembers(payload, reply)
		}()
		return
	}
	defer n.env.Tasks.Done()
	if kind == peercall.KindCommits && from != "" && !n.members.has(from) {
		// The sender may not know yet that it was removed. Its clients must try another node.
		reply(peercall.ErrorReply(event.Errorf(event.CodeUnavailable, "%s is not a member of the cluster, so it cannot forward commits", from)))
		return
	}
	switch kind {
	case peercall.KindCommitsWithoutTerm:
		reply(peercall.ErrorReply(event.Errorf(event.CodeUnavailable, "the node that forwards the commit is still catching up")))
	case peercall.KindCommits:
		term, size := binary.Uvarint(payload)
		if size <= 0 || term == 0 {
			reply(peercall.ErrorReply(event.Errorf(event.CodeInvalid, "forwarded commits without a term")))
			return
		}
		n.writes.serve(term, payload[size:], reply)
	case peercall.KindPulse:
		n.health.ServePulse(payload, reply)
	case peercall.KindTerm:
		reply(binary.AppendUvarint([]byte{peercall.ReplyOK}, n.env.Raft.Load().CurrentTerm()))
	case peercall.KindPreVote:
		reply(n.succession.ServePreVote(payload))
	default:
		reply(peercall.ErrorReply(event.Errorf(event.CodeInvalid, "unknown request kind %d", kind)))
	}
}

// withCommitNotice wraps the reply callback, so that the leader also sends its commit index to the followers at once.
// The follower that gets the reply needs that index, because it must apply the committed entries before it answers its
// client.
func (n *Node) withCommitNotice(reply func([]byte)) func([]byte) {
	return func(b []byte) {
		n.files.News.Urge()
		reply(b)
	}
}
