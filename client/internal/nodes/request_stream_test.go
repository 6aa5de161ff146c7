package nodes

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/sending"
)

func TestManyLargeCallsGoInSeveralFrames(t *testing.T) {
	t.Parallel()
	c := &Calls{running: true, open: map[uint64]chan callResult{}}
	const joined = 40
	for range joined {
		c.join(make([]byte, 300<<10))
	}
	var last uint64
	for frame, ok := c.take(nil); ok; frame, ok = c.take(frame[:0]) {
		sent, _, err := wire.SplitCalls(frame)
		if err != nil || len(frame) > sending.MaxFrame {
			t.Fatalf("a frame of %d bytes: %v", len(frame), err)
		}
		for _, call := range sent {
			if last++; call.ID != last {
				t.Fatalf("call %d came in place of %d", call.ID, last)
			}
		}
	}
	if last != joined {
		t.Errorf("sent %d of %d calls", last, joined)
	}
}
