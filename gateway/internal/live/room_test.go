package live

import (
	"testing"
	"testing/synctest"
)

// If a viewer is sent off at the time of its beat, its goroutine may take the beat first. It then
// joins again before it sees the call. A viewer that is in a room twice can never leave it.
func TestALateCallDoesNotLetAViewerJoinTwice(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		s.open(100)
		r := s.hub.allRooms()[0].base()
		r.mu.Lock()
		r.viewers[0].call()
		r.mu.Unlock()
		synctest.Wait()
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.viewers) != 1 {
			t.Errorf("the room has the viewer %d times", len(r.viewers))
			r.viewers = nil // or Close would not return
		}
	})
}
