package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
)

// tokenBytes is the length of a token:
//
//	0            8 9              16     20      24
//	├────────────┼─┼──────────────┼──────┼───────┤
//	│ generation │a│   position   │ term │ lease │   big-endian
//	└────────────┴─┴──────────────┴──────┴───────┘
//
// a is a bit that is 1, and the attempt in 7 bits, 0 where it is not known. The bit is 0 in
// tokens of binaries that put term and lease into 8 bytes each, and no position: terms are
// below 2^32. Such a token settles nothing any more, but entries with it are in logs.
//
// From feature.DeliveryIDs on, the last tokenEpochBytes of the epoch follow. Only the leader checks them.
const (
	tokenBytes      = 24
	tokenEpochBytes = 8
)

const (
	// tokenOfEvent is set where a token has a position.
	tokenOfEvent = 1 << 63
	// Where the attempt is in the same 8 bytes, and the most that it can be.
	attemptShift = 56
	maxAttempt   = 1<<7 - 1
)

// token names one hand-out of an event to a member. It has no signature: who makes one up
// could ask for the event as well. Apply checks the generation of every settlement, and the
// attempt of a nak or park, since it may be sent to one leader after the other. The leader
// checks the rest against its leases.
type token struct {
	generation uint64
	attempt    int            // from 1; 0: not known
	position   event.Position // 0: of an earlier binary
	term       uint64         // of the leader that handed out
	lease      uint32         // counts the leader's hand-outs; it may begin again
}

// parseToken returns *event.Error invalid if b is no token.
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

// over reports that the attempt of a token, one with its position, is not the one that is
// next after so many that failed: it is counted already.
func (t token) over(failed int) bool { return t.attempt != 0 && t.attempt != failed+1 }

func staleToken(format string, args ...any) *event.Error {
	return event.Errorf(event.CodeStaleToken, format, args...)
}
