package routerop

import (
	"bytes"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// MaxRedrive is how many dead letters one operation redrives.
const MaxRedrive = 1000

// Redrive is a decoded edri.v1.Redrive, which has dead letters delivered again.
type Redrive struct {
	Name      []byte
	Positions []event.Position // An empty list means all dead letters.
}

// addDead decodes a repeated field with positions of dead letters, and appends them to dst.
func addDead(f *wire.Fields, what string, dst *[]event.Position) {
	f.Each(func(v uint64) error {
		if len(*dst) == MaxRedrive {
			return event.TooLarge(what, MaxRedrive+1, MaxRedrive)
		}
		*dst = append(*dst, event.Position(v))
		return nil
	})
}

// DecodeRedrive decodes the operation redrive.
func DecodeRedrive(b []byte) (Redrive, error) {
	var o Redrive
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			addDead(&f, "positions to redrive", &o.Positions)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckRedrive validates the operation redrive.
func CheckRedrive(o Redrive) error { return CheckName(o.Name) }

// Dismiss is a decoded edri.v1.Dismiss, with which an operator deletes dead letters.
type Dismiss struct {
	Name      []byte
	Positions []event.Position // An empty list means all dead letters.
	Reason    []byte
}

// DecodeDismiss decodes the operation dismiss.
func DecodeDismiss(b []byte) (Dismiss, error) {
	var o Dismiss
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			addDead(&f, "positions to dismiss", &o.Positions)
		case 3:
			f.SetBytes(&o.Reason)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckDismiss validates the operation dismiss.
func CheckDismiss(o Dismiss) error { return checkSkipReason(o.Name, o.Reason) }

// checkSkipReason validates the subscription name and the reason that an operator must give to dismiss or skip events.
func checkSkipReason(name, reason []byte) error {
	switch {
	case len(bytes.TrimSpace(reason)) == 0:
		return event.Errorf(event.CodeInvalid, "reason: is missing; it says why nobody has to handle the events")
	case len(reason) > rows.MaxReasonBytes:
		return event.TooLarge("reason in bytes", int64(len(reason)), rows.MaxReasonBytes)
	case !utf8.Valid(reason):
		return event.Errorf(event.CodeInvalid, "reason: is not UTF-8")
	}
	return CheckName(name)
}

// ChangePending is a decoded edri.v1.ChangePending, with which an operator skips or retries a pending event.
type ChangePending struct {
	Name     []byte
	Position event.Position
	Skip     bool
	Reason   []byte
}

// DecodeChangePending decodes the operation change_pending.
func DecodeChangePending(b []byte) (ChangePending, error) {
	var o ChangePending
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetUint64((*uint64)(&o.Position))
		case 3:
			f.SetBool(&o.Skip)
		case 4:
			f.SetBytes(&o.Reason)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckChangePending validates the operation change_pending.
func CheckChangePending(o ChangePending) error {
	switch {
	case o.Position == 0:
		return event.Errorf(event.CodeInvalid, "position: is missing")
	case o.Skip:
		return checkSkipReason(o.Name, o.Reason)
	case len(o.Reason) > 0:
		return event.Errorf(event.CodeInvalid, "reason: only a skip has one")
	}
	return CheckName(o.Name)
}
