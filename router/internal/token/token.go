package token

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/event"
)

// Bytes is the length of the token that identifies a delivery. The encoded layout is:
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
	Bytes      = 24
	EpochBytes = 8
)

const (
	// tokenOfEvent is the bit that is set if a token contains a position.
	tokenOfEvent = 1 << 63
	// The attempt shares 8 bytes with the position. These are its bit offset and its maximum value.
	attemptShift = 56
	maxAttempt   = 1<<7 - 1
)

// Token identifies one delivery of an event to a member, which sends it back with its result. It is not signed, because
// a caller that could use a forged token could also consume the event.
//
// The state machine checks the generation, to reject deliveries from before a seek. For a failure it also checks the
// attempt number, because a member may report the same failure again to the next leader. The leader checks the other
// fields against its deliveries in flight.
type Token struct {
	Generation uint64
	Attempt    int            // counted from 1; 0 if unknown
	Position   event.Position // 0 if an older binary made the token
	Term       uint64         // the term of the leader that made the delivery
	Lease      uint32         // the leader's sequence number for the delivery; it may wrap around
}

// Parse decodes a delivery token. If b is malformed, the error has the code "invalid".
func Parse(b []byte) (Token, *event.Error) {
	if len(b) != Bytes && len(b) != Bytes+EpochBytes {
		return Token{}, event.Errorf(event.CodeInvalid, "token of %d bytes: a delivery's token has %d or %d", len(b), Bytes, Bytes+EpochBytes)
	}
	t := Token{Generation: binary.BigEndian.Uint64(b)}
	position := binary.BigEndian.Uint64(b[8:])
	if position&tokenOfEvent == 0 {
		return t, nil
	}
	t.Attempt = int(position >> attemptShift & maxAttempt)
	t.Position = event.Position(position & (1<<attemptShift - 1))
	t.Term = uint64(binary.BigEndian.Uint32(b[16:]))
	t.Lease = binary.BigEndian.Uint32(b[20:])
	return t, nil
}

// IsCounted reports whether the token's attempt has already been counted, given the event's number of failed attempts.
func (t Token) IsCounted(failed int) bool { return t.Attempt != 0 && t.Attempt != failed+1 }

// Stale returns an error with the code stale_token.
func Stale(format string, args ...any) *event.Error {
	return event.Errorf(event.CodeStaleToken, format, args...)
}

// AppendTo appends the encoded token to dst, without the epoch.
func (t Token) AppendTo(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(slices.Grow(dst, Bytes), t.Generation)
	attempt := uint64(0)
	if t.Attempt <= maxAttempt {
		attempt = uint64(t.Attempt)
	}
	dst = binary.BigEndian.AppendUint64(dst, tokenOfEvent|attempt<<attemptShift|uint64(t.Position))
	dst = binary.BigEndian.AppendUint32(dst, uint32(t.Term))
	return binary.BigEndian.AppendUint32(dst, t.Lease)
}

// ParseFor parses the delivery token for the event at p. The error code is "stale_token" if an older binary made the
// token, and "invalid" if the token belongs to another event.
func ParseFor(b []byte, p event.Position) (Token, *event.Error) {
	t, err := Parse(b)
	switch {
	case err != nil:
		return t, err
	case t.Position == 0:
		return t, Stale("the token is of an earlier version; position %d is delivered again", p)
	case t.Position != p:
		return t, event.Errorf(event.CodeInvalid, "the token is of position %d, not of %d", t.Position, p)
	}
	return t, nil
}

// AlreadyAcked returns the error for an event that is settled. by is the position of that settlement, or 0.
func AlreadyAcked(position, by event.Position) *event.Error {
	e := event.Errorf(event.CodeAlreadyAcked, "position %d is settled already", position)
	e.Position = by
	return e
}
