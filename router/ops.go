package router

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// startKind says where in the journal a subscription starts.
type startKind byte

const (
	startNow startKind = iota // start with the first event after this commit
	startFirst
	startPosition
	startTime
)

// start is a decoded edri.v1.Start, which says where in the journal a subscription begins.
type start struct {
	given    bool // Clients must give a start. The state machine treats a missing start as "now".
	kind     startKind
	position event.Position
}

// createOp is a decoded edri.v1.CreateSubscription. In all operations of this file, the byte slices share memory with
// the encoded message.
type createOp struct {
	name   []byte
	config []byte
	start  start
	ensure bool
	linked bool
}

// updateOp is a decoded edri.v1.UpdateSubscription, which replaces a subscription's config.
type updateOp struct {
	name, config []byte
	force        bool // force allows a config with a lower version.
}

// pauseOp is a decoded edri.v1.PauseSubscription, which pauses or resumes a subscription.
type pauseOp struct {
	name   []byte
	paused bool
	note   []byte
}

// seekOp is a decoded edri.v1.SeekSubscription, which moves a subscription to another position.
type seekOp struct {
	name  []byte
	start start
}

// redriveOp is a decoded edri.v1.Redrive, which has dead letters delivered again.
type redriveOp struct {
	name      []byte
	positions []event.Position // An empty list means all dead letters.
}

func decodeCreate(b []byte) (createOp, error) {
	var o createOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBytes(&o.config)
		case 3:
			setStart(&f, &o.start)
		case 4:
			f.SetBool(&o.ensure)
		case 5:
			f.SetBool(&o.linked)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeUpdate(b []byte) (updateOp, error) {
	var o updateOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBytes(&o.config)
		case 3:
			f.SetBool(&o.force)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// decodeDelete reads an edri.v1.DeleteSubscription.
func decodeDelete(b []byte) (name []byte, err error) {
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

func decodePause(b []byte) (pauseOp, error) {
	var o pauseOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBool(&o.paused)
		case 3:
			f.SetBytes(&o.note)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeSeek(b []byte) (seekOp, error) {
	var o seekOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			setStart(&f, &o.start)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// addDead decodes a repeated field with positions of dead letters, and appends them to dst.
func addDead(f *wire.Fields, what string, dst *[]event.Position) {
	f.Each(func(v uint64) error {
		if len(*dst) == maxRedrive {
			return event.TooLarge(what, maxRedrive+1, maxRedrive)
		}
		*dst = append(*dst, event.Position(v))
		return nil
	})
}

func decodeRedrive(b []byte) (redriveOp, error) {
	var o redriveOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			addDead(&f, "positions to redrive", &o.positions)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// setStart decodes a field that holds an edri.v1.Start.
func setStart(f *wire.Fields, dst *start) {
	var b []byte
	f.SetBytes(&b)
	if f.Err() == nil {
		start, err := decodeStart(b)
		*dst = start
		f.Fail(err)
	}
}

func decodeStart(b []byte) (start, error) {
	var s start
	f := wire.Walk(b)
	for n := 0; f.Next(); n++ {
		if n > 0 {
			return s, fmt.Errorf("%w: a start is given in two ways", wire.ErrMalformed)
		}
		yes := true
		s.given = true
		switch f.Number {
		case 1:
			s.kind = startFirst
			f.SetBool(&yes)
		case 2:
			s.kind = startPosition
			f.SetUint64((*uint64)(&s.position))
		case 3:
			s.kind = startTime
			f.WantVarint()
		case 4:
			s.kind = startNow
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
