package runstreams

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/sending"
)

func TestQueuedWaitsAreNoOversizedFrame(t *testing.T) {
	s := new(WaitStream)
	for range 40_000 {
		s.out = wire.AppendMessage(s.out, 1, make([]byte, 250))
	}
	for left := len(s.out); left > 0; {
		frame, _ := s.take(nil)
		if len(frame) == 0 || len(frame) > sending.MaxFrame {
			t.Fatalf("a frame has %d of %d bytes", len(frame), left)
		}
		left -= len(frame)
	}
}
