package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
)

// These are the kinds of requests that nodes send to each other. The first two kinds go only to the leader.
const (
	kindCommits   byte = 1 // payload: commits, each with its length; reply: refusals
	kindReadIndex byte = 2 // payload: none; reply: uvarint index, or an error
	kindPulse     byte = 3 // payload: none, or the sender's health report if it diverged or stops; reply: a report
	kindMembers   byte = 4 // payload: a memberRequest; reply: a memberReply, or an error
	kindTerm      byte = 5 // payload: none; reply: the node's current term as a uvarint, or an error
	// kindBoundCommits is like kindCommits, but the payload begins with a uvarint term. The leader proposes the commits
	// only in that term.
	kindBoundCommits byte = 6
	// kindPreVote asks whether the receiver would vote for the sender. The payload is the sender's last log index as a
	// uvarint, and the id of the stopped leader. The reply is replyOK alone, or an error.
	kindPreVote byte = 7
	// kindEntries asks for applied Raft entries, to upload them to the archive. The payload is the first and the last
	// index as uvarints. entrySource.serve describes the reply.
	kindEntries byte = 8
)

// The first byte of a reply between nodes is one of these values.
const (
	replyOK    byte = 0
	replyError byte = 1 // the rest is an edri.v1.Error
)

var errBadReply = errors.New("malformed reply")

func errorReply(err *event.Error) []byte { return event.AppendError([]byte{replyError}, err) }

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
