package consensus

import (
	"bytes"
	"encoding/binary"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
)

// Serve answers another node's request. It may call the reply callback from any goroutine. It gets the sender's server
// id if the sender's certificate proves that id, and "" otherwise.
func (n *Node) Serve(from raft.ServerID, kind byte, payload []byte, reply func([]byte)) {
	// A peer may still treat this node as the leader while this node is starting or stopping.
	if n.env.raft.Load() == nil || !n.env.beginTask() {
		reply(errorReply(event.Errorf(event.CodeUnavailable, "the node is starting or stopping")))
		return
	}
	if kind == kindReadIndex || kind == kindCommits || kind == kindBoundCommits {
		reply = n.withCommitNotice(reply)
	}
	switch kind { // requests that may block get their own goroutine
	case kindReadIndex:
		go func() {
			defer n.env.tasks.Done()
			n.reads.serveReadIndex(reply)
		}()
		return
	case kindEntries:
		request := bytes.Clone(payload)
		go func() {
			defer n.env.tasks.Done()
			reply(n.archiving.source.serve(request))
		}()
		return
	case kindMembers:
		go func() {
			defer n.env.tasks.Done()
			n.serveMembers(payload, reply)
		}()
		return
	}
	defer n.env.tasks.Done()
	if (kind == kindCommits || kind == kindBoundCommits) && from != "" && !n.members.has(from) {
		// The sender may not know yet that it was removed. Its clients must try another node.
		reply(errorReply(event.Errorf(event.CodeUnavailable, "%s is not a member of the cluster, so it cannot forward commits", from)))
		return
	}
	switch kind {
	case kindCommits:
		n.writes.serve(0, payload, reply)
	case kindBoundCommits:
		term, size := binary.Uvarint(payload)
		if size <= 0 || term == 0 {
			reply(errorReply(event.Errorf(event.CodeInvalid, "forwarded commits without a term")))
			return
		}
		n.writes.serve(term, payload[size:], reply)
	case kindPulse:
		n.health.servePulse(payload, reply)
	case kindTerm:
		reply(binary.AppendUvarint([]byte{replyOK}, n.env.raft.Load().CurrentTerm()))
	case kindPreVote:
		reply(n.succession.servePreVote(payload))
	default:
		reply(errorReply(event.Errorf(event.CodeInvalid, "unknown request kind %d", kind)))
	}
}

// withCommitNotice wraps the reply callback, so that the leader also sends its commit index to the followers at once.
// The follower that gets the reply needs that index, because it must apply the committed entries before it answers its
// client.
func (n *Node) withCommitNotice(reply func([]byte)) func([]byte) {
	return func(b []byte) {
		n.files.news.Urge()
		reply(b)
	}
}
