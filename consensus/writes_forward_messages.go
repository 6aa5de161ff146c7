package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Kinds of requests between nodes. The first two go to the leader.
const (
	kindCommits   byte = 1 // payload: commits, each with its length; reply: refusals
	kindReadIndex byte = 2 // payload: none; reply: uvarint index, or an error
	kindPulse     byte = 3 // payload: none, or of one that stops a pulse; reply: a pulse
	kindMembers   byte = 4 // payload: a memberRequest; reply: a memberReply, or an error
	kindTerm      byte = 5 // payload: none; reply: uvarint term in which the node is, or an error
	// As kindCommits, after the uvarint term in which the leader proposes them or never.
	kindBoundCommits byte = 6
	// payload: uvarint last index of the asker's log, id of the leader that has ended; reply: none, or an error
	kindPreVote byte = 7
)

// Replies begin with one of these.
const (
	replyOK    byte = 0
	replyError byte = 1 // the rest is an edri.v1.Error
)

func refuseAll(items []queued, err *event.Error) {
	for _, q := range items {
		q.from.refused(q.index, err)
	}
}

// Serve answers another node's request; reply may be called from any goroutine. from is the
// node's server id if its certificate proves it, else "".
func (n *Node) Serve(from raft.ServerID, kind byte, payload []byte, reply func([]byte)) {
	// A peer may remember this node as the leader while it starts or stops.
	if n.raft.Load() == nil || !n.beginTask() {
		reply(errorReply(event.Errorf(event.CodeUnavailable, "the node is starting or stopping")))
		return
	}
	if kind == kindReadIndex || kind == kindCommits || kind == kindBoundCommits {
		reply = n.withCommitNotice(reply)
	}
	switch kind { // a request that waits has a goroutine of its own
	case kindReadIndex:
		go func() {
			defer n.tasks.Done()
			n.reads.serveReadIndex(reply)
		}()
		return
	case kindMembers:
		go func() {
			defer n.tasks.Done()
			n.serveMembers(payload, reply)
		}()
		return
	}
	defer n.tasks.Done()
	if (kind == kindCommits || kind == kindBoundCommits) && from != "" && !n.members.has(from) {
		reply(errorReply(event.Errorf(event.CodeDenied, "%s is not a member of the cluster, so it cannot forward commits", from)))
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
		reply(binary.AppendUvarint([]byte{replyOK}, n.raft.Load().CurrentTerm()))
	case kindPreVote:
		reply(n.succession.servePreVote(payload))
	default:
		reply(errorReply(event.Errorf(event.CodeInvalid, "unknown request kind %d", kind)))
	}
}

// withCommitNotice wraps a reply, so that followers learn the commit index at once. The follower
// that gets the reply waits until it has applied the log up to here.
func (n *Node) withCommitNotice(reply func([]byte)) func([]byte) {
	return func(b []byte) {
		n.files.news.Urge()
		reply(b)
	}
}

// forwarded is a frame of commits that another node sent. It is answered when
// each of them is settled.
type forwarded struct {
	mu       sync.Mutex
	left     int
	refusals []refusal
	reply    func([]byte)
}

type refusal struct {
	index int
	err   *event.Error
}

var _ origin = (*forwarded)(nil)

func (f *forwarded) settled(int) { f.count(nil) }

func (f *forwarded) refused(i int, err *event.Error) { f.count(&refusal{i, err}) }

func (f *forwarded) count(r *refusal) {
	f.mu.Lock()
	if r != nil {
		f.refusals = append(f.refusals, *r)
	}
	f.left--
	last := f.left == 0
	f.mu.Unlock()
	if last {
		f.reply(appendRefusals([]byte{replyOK}, f.refusals))
	}
}

func appendCommits(dst []byte, items []queued) []byte {
	size := 0
	for _, q := range items {
		size += binary.MaxVarintLen32 + len(q.commit)
	}
	dst = slices.Grow(dst, size)
	for _, q := range items {
		dst = core.AppendCommit(dst, q.commit)
	}
	return dst
}

func parseCommits(b []byte) ([][]byte, error) {
	var commits [][]byte
	for len(b) > 0 {
		c, rest, ok := core.CutCommit(b)
		if !ok {
			return nil, fmt.Errorf("forwarded commit %d is cut off", len(commits))
		}
		commits, b = append(commits, c), rest
	}
	return commits, nil
}

func errorReply(err *event.Error) []byte { return event.AppendError([]byte{replyError}, err) }

func appendRefusals(dst []byte, refusals []refusal) []byte {
	for _, r := range refusals {
		dst = binary.AppendUvarint(dst, uint64(r.index))
		dst = core.AppendCommit(dst, event.AppendError(nil, r.err))
	}
	return dst
}

var errBadReply = errors.New("malformed reply")

// parseRefusals reads a reply about n commits.
func parseRefusals(b []byte, n int) ([]refusal, error) {
	if len(b) == 0 {
		return nil, errBadReply
	}
	if b[0] == replyError {
		whole, err := event.DecodeError(b[1:])
		if err != nil {
			return nil, fmt.Errorf("decode error: %w", err)
		}
		refusals := make([]refusal, n)
		for i := range refusals {
			refusals[i] = refusal{i, whole}
		}
		return refusals, nil
	}
	var refusals []refusal
	for b = b[1:]; len(b) > 0; {
		index, size := binary.Uvarint(b)
		if size <= 0 || index >= uint64(n) {
			return nil, errBadReply
		}
		body, rest, ok := core.CutCommit(b[size:])
		if !ok {
			return nil, errBadReply
		}
		refused, err := event.DecodeError(body)
		if err != nil {
			return nil, fmt.Errorf("decode error: %w", err)
		}
		refusals, b = append(refusals, refusal{int(index), refused}), rest
	}
	return refusals, nil
}

func parseNumberReply(b []byte) (uint64, error) {
	if len(b) > 0 && b[0] == replyError {
		refused, err := event.DecodeError(b[1:])
		if err != nil {
			return 0, fmt.Errorf("decode error: %w", err)
		}
		return 0, refused
	}
	if len(b) == 0 {
		return 0, errBadReply
	}
	index, size := binary.Uvarint(b[1:])
	if size <= 0 {
		return 0, errBadReply
	}
	return index, nil
}
