package peercall

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// These are the kinds of requests that nodes send to each other. Commits and read indexes go only to the leader.
const (
	// KindCommitsWithoutTerm comes from a node of 0.7.0 whose state still has the first feature level. It is refused.
	KindCommitsWithoutTerm byte = 1

	KindReadIndex byte = 2 // payload: none; reply: uvarint index, or an error
	KindPulse     byte = 3 // payload: none, or the sender's health report if it diverged or stops; reply: a report
	KindMembers   byte = 4 // payload: a memberRequest; reply: a memberReply, or an error
	KindTerm      byte = 5 // payload: none; reply: the node's current term as a uvarint, or an error
	// KindCommits forwards commits. The payload is a uvarint term, and the commits, each with its length. The leader
	// proposes them only in that term, and replies with its refusals.
	KindCommits byte = 6
	// KindPreVote asks whether the receiver would vote for the sender. The payload is the sender's last log index as a
	// uvarint, and the id of the stopped leader. The reply is ReplyOK alone, or an error.
	KindPreVote byte = 7
	// KindEntries asks for applied Raft entries, to upload them to the archive. The payload is the first and the last
	// index as uvarints. entrySource.serve describes the reply.
	KindEntries byte = 8
)

// The first byte of a reply between nodes is one of these values.
const (
	ReplyOK    byte = 0
	ReplyError byte = 1 // the rest is an edri.v1.Error
)

// ErrBadReply means that a reply cannot be decoded.
var ErrBadReply = errors.New("malformed reply")

// ErrorReply encodes a reply that refuses the request.
func ErrorReply(err *event.Error) []byte { return errorwire.Append([]byte{ReplyError}, err) }

// ParseNumberReply decodes a reply that has one number or an error.
func ParseNumberReply(b []byte) (uint64, error) {
	if len(b) > 0 && b[0] == ReplyError {
		refused, err := errorwire.Decode(b[1:])
		if err != nil {
			return 0, fmt.Errorf("decode error: %w", err)
		}
		return 0, refused
	}
	if len(b) == 0 {
		return 0, ErrBadReply
	}
	index, size := binary.Uvarint(b[1:])
	if size <= 0 {
		return 0, ErrBadReply
	}
	return index, nil
}

// Requester has the method of Network that sends a request to another node.
type Requester interface {
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
}

// AnswerPatience is how long a commit waits for its result before its caller gets outcome_unknown. It is well above the
// time of an election (about one second) or the time to install a snapshot.
const AnswerPatience = 10 * time.Second

const (
	PulseInterval = time.Second
	// PulseFresh is the age after which a node's last health report (pulse) is too old to rely on.
	PulseFresh = 5 * time.Second
)

// AnnouncePatience is how long a stopping node waits until the other members confirm the announcement of its stop.
const AnnouncePatience = 250 * time.Millisecond
