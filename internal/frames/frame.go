package frames

import (
	"bytes"
	"encoding/binary"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/tunnelmsg"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// MaxData is the size of the largest message.
	MaxData = 1 << 20
	// MaxKept is the highest cost of all frames of a kept tunnel's direction.
	MaxKept = 64 << 20
	// TicketBytes is the length of a ticket.
	TicketBytes = 16

	// chunkBytes is the size of the messages into which a Writer cuts bytes.
	chunkBytes = 64 << 10
	// minCost bounds the number of small frames in a window.
	minCost = 64
)

const (
	// KindClose is the kind of a direction's last frame.
	KindClose = tunnelmsg.MessageFile + 1
	// KindRestart is the kind of the frame with which a kept tunnel's handler takes replies back. Its data is a Restart.
	KindRestart = KindClose + 1
)

// Frame is an edri.v1.TunnelFrame: a message, the half-close, or a restart.
type Frame tunnelmsg.Message

// Cost is how much the frame counts against windows and limits. The half-close always fits.
func (f *Frame) Cost() int {
	if f.Kind == KindClose {
		return 0
	}
	return max(len(f.Data), minCost)
}

// Payload is how many bytes the frame adds to its direction's bytes.
func (f *Frame) Payload() int {
	if f.Kind == tunnelmsg.MessageFile || f.Kind == KindRestart {
		return 0
	}
	return len(f.Data)
}

// Check returns an *event.Error if no tunnel can carry the frame.
func (f *Frame) Check() error {
	switch {
	case f.Number == 0:
		return event.Errorf(event.CodeInvalid, "frame 0: the numbers of frames begin at 1")
	case f.Kind > KindRestart || f.Kind == KindClose && len(f.Data) > 0:
		return event.Errorf(event.CodeInvalid, "frame %d has kind %d and %d bytes; there is no such frame", f.Number, f.Kind, len(f.Data))
	case len(f.Data) > MaxData:
		return event.TooLarge("message in bytes", int64(len(f.Data)), MaxData)
	}
	return nil
}

// CheckInput is Check for a frame that does not come from a kept tunnel's handler.
func (f *Frame) CheckInput() error {
	if f.Kind == KindRestart {
		return event.Errorf(event.CodeInvalid, "frame %d is a restart, which only the handler of a kept tunnel may send", f.Number)
	}
	return f.Check()
}

// appendHead appends the frame as a field, without the bytes of its data.
func (f *Frame) appendHead(dst []byte, field byte) []byte {
	var space [32]byte
	head := wire.AppendUint(wire.AppendUint(space[:0], 1, f.Number), 2, uint64(f.Kind))
	if len(f.Data) > 0 {
		head = appendLength(head, 3, len(f.Data))
	}
	return append(appendLength(dst, field, len(head)+len(f.Data)), head...)
}

// appendLength begins a length-delimited field whose number is below 16.
func appendLength(dst []byte, field byte, length int) []byte {
	return binary.AppendUvarint(append(dst, field<<3|2), uint64(length))
}

// decodeFrame returns a frame whose data aliases b.
func decodeFrame(b []byte) (Frame, error) {
	var frame Frame
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&frame.Number)
		case 2:
			if f.Within(uint64(KindRestart)) {
				frame.Kind = tunnelmsg.MessageKind(f.Value)
			}
		case 3:
			f.SetBytes(&frame.Data)
		default:
			f.Unknown()
		}
	}
	return frame, f.Err()
}

// chunks hold the data of large frames, so that a stream of bytes makes no garbage.
var chunks = sync.Pool{New: func() any { return new([chunkBytes]byte) }}

// clone returns a copy of data, which may be given to release.
func clone(data []byte) []byte {
	if len(data) < chunkBytes/2 || len(data) > chunkBytes {
		return bytes.Clone(data)
	}
	return append(chunks.Get().(*[chunkBytes]byte)[:0], data...)
}

// release takes back a result of clone that nobody uses any more.
func release(data []byte) {
	if cap(data) == chunkBytes {
		chunks.Put((*[chunkBytes]byte)(data[:chunkBytes]))
	}
}
