package routerop

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// StartKind says where in the journal a subscription starts.
type StartKind byte

const (
	StartNow StartKind = iota // start with the first event after this commit
	StartFirst
	StartPosition
	StartTime
)

// Start is a decoded edri.v1.Start, which says where in the journal a subscription begins.
type Start struct {
	Given    bool // Clients must give a start. The state machine treats a missing start as "now".
	Kind     StartKind
	Position event.Position
}

// Create is a decoded edri.v1.CreateSubscription. In all operations of this package, the byte slices share memory with
// the encoded message.
type Create struct {
	Name   []byte
	Config []byte
	Start  Start
	Ensure bool
	Linked bool
}

// Update is a decoded edri.v1.UpdateSubscription, which replaces a subscription's config.
type Update struct {
	Name, Config []byte
	Force        bool // Force allows a config with a lower version.
}

// Pause is a decoded edri.v1.PauseSubscription, which pauses or resumes a subscription.
type Pause struct {
	Name   []byte
	Paused bool
	Note   []byte
}

// Seek is a decoded edri.v1.SeekSubscription, which moves a subscription to another position.
type Seek struct {
	Name  []byte
	Start Start
}

// DecodeCreate decodes the operation create_subscription.
func DecodeCreate(b []byte) (Create, error) {
	var o Create
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetBytes(&o.Config)
		case 3:
			setStart(&f, &o.Start)
		case 4:
			f.SetBool(&o.Ensure)
		case 5:
			f.SetBool(&o.Linked)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeUpdate decodes the operation update_subscription.
func DecodeUpdate(b []byte) (Update, error) {
	var o Update
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetBytes(&o.Config)
		case 3:
			f.SetBool(&o.Force)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeDelete reads an edri.v1.DeleteSubscription.
func DecodeDelete(b []byte) (name []byte, err error) {
	f := wire.Walk(b)
	for f.Next() {
		if f.Number == 1 {
			f.SetBytes(&name)
		} else {
			f.Unknown()
		}
	}
	return name, f.Err()
}

// DecodePause decodes the operation pause_subscription.
func DecodePause(b []byte) (Pause, error) {
	var o Pause
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetBool(&o.Paused)
		case 3:
			f.SetBytes(&o.Note)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeSeek decodes the operation seek_subscription.
func DecodeSeek(b []byte) (Seek, error) {
	var o Seek
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			setStart(&f, &o.Start)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// setStart decodes a field that holds an edri.v1.Start.
func setStart(f *wire.Fields, dst *Start) {
	var b []byte
	f.SetBytes(&b)
	if f.Err() == nil {
		start, err := decodeStart(b)
		*dst = start
		f.Fail(err)
	}
}

func decodeStart(b []byte) (Start, error) {
	var s Start
	f := wire.Walk(b)
	for n := 0; f.Next(); n++ {
		if n > 0 {
			return s, fmt.Errorf("%w: a start is given in two ways", wire.ErrMalformed)
		}
		yes := true
		s.Given = true
		switch f.Number {
		case 1:
			s.Kind = StartFirst
			f.SetBool(&yes)
		case 2:
			s.Kind = StartPosition
			f.SetUint64((*uint64)(&s.Position))
		case 3:
			s.Kind = StartTime
			f.WantVarint()
		case 4:
			s.Kind = StartNow
			f.SetBool(&yes)
		default:
			f.Unknown()
		}
		if !yes {
			f.Failf("a start that is first or now can only be true")
		}
	}
	return s, f.Err()
}
