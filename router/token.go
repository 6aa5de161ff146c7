package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
)

// tokenBytes is the length of the token that identifies a delivery. The encoded layout is:
//
//	0            8 9              16     20      24
//	├────────────┼─┼──────────────┼──────┼───────┤
//	│ generation │a│   position   │ term │ lease │   big-endian
//	└────────────┴─┴──────────────┴──────┴───────┘
//
// The byte marked "a" has its highest bit set. Its other 7 bits hold the attempt number, or 0 if that is unknown. Older
// binaries wrote the Raft term and the lease number as 8 bytes each, and no position. In their tokens the bit is 0,
// because terms are below 2^32. The leader rejects such tokens, but existing log entries still contain them.
//
// From the feature level DeliveryIDs on, the token ends with the last bytes of the cluster's epoch.
// Only the leader checks them.
const (
	tokenBytes      = 24
	tokenEpochBytes = 8
)

const (
	// tokenOfEvent is the bit that is set if a token contains a position.
	tokenOfEvent = 1 << 63
	// The attempt shares 8 bytes with the position. These are its bit offset and its maximum value.
	attemptShift = 56
	maxAttempt   = 1<<7 - 1
)

// token identifies one delivery of an event to a member, which sends it back with its result. It is not signed, because
// a caller that could use a forged token could also consume the event.
//
// The state machine checks the generation, to reject deliveries from before a seek. For a failure it also checks the
// attempt number, because a member may report the same failure again to the next leader. The leader checks the other
// fields against its deliveries in flight.
type token struct {
	generation uint64
	attempt    int            // counted from 1; 0 if unknown
	position   event.Position // 0 if an older binary made the token
	term       uint64         // the term of the leader that made the delivery
	lease      uint32         // the leader's sequence number for the delivery; it may wrap around
}

// parseToken decodes a delivery token. If b is malformed, the error has the code "invalid".
func parseToken(b []byte) (token, *event.Error) {
	if len(b) != tokenBytes && len(b) != tokenBytes+tokenEpochBytes {
		return token{}, event.Errorf(event.CodeInvalid, "token of %d bytes: a delivery's token has %d or %d", len(b), tokenBytes, tokenBytes+tokenEpochBytes)
	}
	t := token{generation: binary.BigEndian.Uint64(b)}
	position := binary.BigEndian.Uint64(b[8:])
	if position&tokenOfEvent == 0 {
		return t, nil
	}
	t.attempt = int(position >> attemptShift & maxAttempt)
	t.position = event.Position(position & (1<<attemptShift - 1))
	t.term = uint64(binary.BigEndian.Uint32(b[16:]))
	t.lease = binary.BigEndian.Uint32(b[20:])
	return t, nil
}

// isCounted reports whether the token's attempt has already been counted, given the event's number of failed attempts.
func (t token) isCounted(failed int) bool { return t.attempt != 0 && t.attempt != failed+1 }

func staleToken(format string, args ...any) *event.Error {
	return event.Errorf(event.CodeStaleToken, format, args...)
}
