package sending

import (
	"time"

	"github.com/edri-io/edri/internal/format/duplex"
	fields "github.com/edri-io/edri/internal/format/wire"
)

// MaxFrame limits a frame, in bytes. A larger message is sent in a frame of its own.
const MaxFrame = 1 << 20

// Farewell is how long a member or a worker may take to close its stream when it stops.
const Farewell = 1 * time.Second

// TakeFrame removes up to MaxFrame bytes of complete protobuf fields from a queue, and returns them. If that empties
// the queue, the queue switches to the spare buffer.
func TakeFrame(queue *[]byte, spare []byte) ([]byte, bool) {
	frame, rest := fields.Cut(*queue, MaxFrame)
	*queue = rest
	if len(rest) == 0 {
		*queue = spare
	}
	return duplex.IfAny(frame)
}
