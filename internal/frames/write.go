package frames

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Verb is an edri.v1.WriteTunnel.End: how a commit ends the tunnel or the attempt.
type Verb int

// The verbs. The zero Verb ends nothing.
const (
	Done Verb = 1 + iota
	Problem
	Fail
	Reject
	GiveBack
	Abort
)

// Ending is a Verb with its arguments.
type Ending struct {
	Verb   Verb
	Reason string // of Problem: the problem as JSON; without a verb: the name of the commit
	Delay  time.Duration
}

// Mark is an edri.v1.TunnelMark: where the next attempt of a kept tunnel's handler begins.
type Mark struct{ Read, Frames, Bytes uint64 }

// Max returns the later of two marks of one tunnel.
func (m Mark) Max(o Mark) Mark {
	return Mark{max(m.Read, o.Read), max(m.Frames, o.Frames), max(m.Bytes, o.Bytes)}
}

// Direction is an edri.v1.TunnelDirection: what one end of a kept tunnel has written.
type Direction struct {
	Frames, Bytes, Cost uint64
	Closed              bool
}

// Add counts a frame.
func (d *Direction) Add(f *Frame) {
	d.Frames++
	d.Bytes += uint64(f.Payload())
	d.Cost += uint64(f.Cost())
	d.Closed = f.Kind == KindClose
}

// Fits returns *event.Error quota_exceeded if a kept tunnel has no room for the frame.
func (d *Direction) Fits(f *Frame) error {
	if d.Cost+uint64(f.Cost()) > MaxKept {
		return event.Errorf(event.CodeQuotaExceeded, "a kept tunnel carries at most %d bytes in each direction; use a live tunnel for more", MaxKept)
	}
	return nil
}

// Write is an edri.v1.WriteTunnel. tunnel.proto describes its fields.
type Write struct {
	Tunnel          event.Position
	Handler         bool
	Ticket, KeyHash []byte
	Batch           uint64
	Frames          []Frame
	Mark            Mark
	Ending
}

// MaxFrames is how many frames a Write may have.
const MaxFrames = 4096

// Encode returns the message.
func (w *Write) Encode() []byte {
	size := 128 + len(w.Reason)
	for i := range w.Frames {
		size += len(w.Frames[i].Data) + 16
	}
	b := wire.AppendUint(make([]byte, 0, size), 1, uint64(w.Tunnel))
	b = wire.AppendBool(b, 2, w.Handler)
	b = wire.AppendBytes(b, 3, w.Ticket)
	b = wire.AppendUint(b, 4, w.Batch)
	for i := range w.Frames {
		b = append(w.Frames[i].appendHead(b, 5), w.Frames[i].Data...)
	}
	var space [36]byte
	mark := wire.AppendUint(wire.AppendUint(space[:0], 1, w.Mark.Read), 2, w.Mark.Frames)
	b = wire.AppendBytes(b, 6, wire.AppendUint(mark, 3, w.Mark.Bytes))
	b = wire.AppendUint(b, 7, uint64(w.Verb))
	b = wire.AppendBytes(b, 8, w.Reason)
	b = wire.AppendUint(b, 9, uint64(w.Delay))
	return wire.AppendBytes(b, 10, w.KeyHash)
}

// DecodeWrite returns a Write that aliases b. Apply calls it, so it never accepts less than it did.
func DecodeWrite(b []byte) (Write, error) {
	var w Write
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&w.Tunnel))
		case 2:
			f.SetBool(&w.Handler)
		case 3:
			f.SetBytes(&w.Ticket)
		case 4:
			f.SetUint64(&w.Batch)
		case 5:
			if len(w.Frames) == MaxFrames {
				f.Fail(event.TooLarge("frames of a commit", MaxFrames+1, MaxFrames))
			} else if f.WantBytes() {
				frame, err := decodeFrame(f.Bytes)
				w.Frames = append(w.Frames, frame)
				f.Fail(err)
			}
		case 6:
			if f.Once() && f.WantBytes() {
				f.Fail(w.Mark.decode(f.Bytes))
			}
		case 7:
			if f.Within(uint64(Abort)) {
				w.Verb = Verb(f.Value)
			}
		case 8:
			f.SetString(&w.Reason)
		case 9:
			f.SetInt64((*int64)(&w.Delay))
		case 10:
			f.SetBytes(&w.KeyHash)
		default:
			f.Unknown()
		}
	}
	return w, f.Err()
}

func (m *Mark) decode(b []byte) error {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&m.Read)
		case 2:
			f.SetUint64(&m.Frames)
		case 3:
			f.SetUint64(&m.Bytes)
		default:
			f.Unknown()
		}
	}
	return f.Err()
}
