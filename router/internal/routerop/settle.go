package routerop

import (
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/token"
)

// These are the results that a member can report for a delivery: success (ack), retry (nak), make it a dead letter
// (park), or pass over the event (skip). The numbers match edri.v1.Settle.Verb.
const (
	VerbAck  = 0
	VerbNak  = 1
	VerbPark = 2
	VerbSkip = 3
)

// VerbLost marks an attempt whose member never reported a result. Clients cannot send it.
const VerbLost = 4

const maxDelay = 7 * 24 * time.Hour

// Settle is a decoded edri.v1.Settle, with which a member reports the result of a delivery.
type Settle struct {
	Name     []byte
	Position event.Position
	Token    []byte
	Verb     int
	Reason   []byte
	Delay    int64
	Delayed  bool // true if the member has given a retry delay, even a delay of 0
}

// Fails reports whether the member's result counts as a failed attempt.
func (o *Settle) Fails() bool { return o.Verb == VerbNak || o.Verb == VerbPark }

// DecodeSettle decodes the operation settle.
func DecodeSettle(b []byte) (Settle, error) {
	var o Settle
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetUint64((*uint64)(&o.Position))
		case 3:
			f.SetBytes(&o.Token)
		case 4:
			f.SetInt(&o.Verb)
		case 5:
			f.SetBytes(&o.Reason)
		case 6:
			f.SetInt64(&o.Delay)
			o.Delayed = true
		default:
			f.Unknown()
		}
	}
	if o.Verb > VerbSkip {
		f.Failf("unknown verb %d", o.Verb)
	}
	return o, f.Err()
}

// CheckSettle validates the operation settle.
func CheckSettle(o Settle) error {
	if err := CheckName(o.Name); err != nil {
		return err
	}
	if _, err := token.Parse(o.Token); err != nil {
		return err
	}
	switch {
	case o.Position == 0:
		return event.Errorf(event.CodeInvalid, "position 0: the first is 1")
	case !utf8.Valid(o.Reason):
		return event.Errorf(event.CodeInvalid, "reason: is not UTF-8")
	case o.Delayed && o.Verb != VerbNak:
		return event.Errorf(event.CodeInvalid, "a delay belongs to nak alone")
	case o.Delay < 0 || time.Duration(o.Delay) > maxDelay:
		return event.Errorf(event.CodeInvalid, "delay %v is not within 0 and %v", time.Duration(o.Delay), maxDelay)
	}
	return nil
}

// SettlesAlone returns an error if the member's result must not share its commit with effects. Only an acknowledgement
// may have effects. After a failure the event is delivered again, so its effects would be repeated.
func SettlesAlone(o Settle) *event.Error {
	if o.Verb == VerbAck {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "effects are committed with an ack alone: a nak, park or skip has none")
}
