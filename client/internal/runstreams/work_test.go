package runstreams

import (
	"bytes"
	"testing"
	"time"

	"github.com/edri-io/edri/client/internal/sending"
)

// Queued replies go in order, in frames that a node reads, and a large one alone.
func TestFramesOfAWorkersSessionAreBounded(t *testing.T) {
	t.Parallel()
	s := &workSession{wake: make(chan struct{}, 1), alive: true, abort: func(error) {}}
	s.Close(true)
	s.late.Reset(time.Hour)
	var want []byte
	for i, size := range []int{3, sending.MaxFrame - 3, 1, 3 * sending.MaxFrame, 7, sending.MaxFrame / 2, sending.MaxFrame / 2, 9} {
		part := bytes.Repeat([]byte{byte('a' + i)}, size)
		s.queue = append(s.queue, part)
		want = append(want, part...)
	}
	var got []byte
	var sizes []int
	for !s.drained() {
		frame, ok := s.take(nil)
		if !ok || s.alive {
			t.Fatalf("frame %d: ok %v, and the sign of life is pending: %v", len(sizes), ok, s.alive)
		}
		got = append(got, frame...)
		sizes = append(sizes, len(frame))
	}
	if !bytes.Equal(got, want) {
		t.Error("the frames are not what was queued")
	}
	for i, n := range []int{0, sending.MaxFrame, 1, 3 * sending.MaxFrame, 7 + sending.MaxFrame/2, sending.MaxFrame/2 + 9} {
		if i >= len(sizes) || sizes[i] != n {
			t.Fatalf("frames of %v, %d of %d", sizes, i, n)
		}
	}
	if frame, ok := s.take(nil); len(frame) > 0 || ok {
		t.Error("something is left")
	}
	s.alive = true
	if frame, ok := s.take(nil); len(frame) > 0 || !ok {
		t.Errorf("a sign of life gives the frame %q, %v; want an empty frame", frame, ok)
	}
}
