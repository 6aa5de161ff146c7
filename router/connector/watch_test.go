package connector

import (
	"math"
	"testing"
	"time"

	"github.com/edri-io/edri/core/wake"
)

func TestAReaderSleepsThroughEventsOfItsTypesThatItDoesNotCopy(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		hub := w.open("hub", nil)
		hub.put("order.placed", 3)
		for since, wantSleep := range map[int64]bool{0: false, math.MaxInt64: true} {
			j := &journal{watcher: wake.New(watchedNode{hub}), selection: selection{wants: []want{{"*", since}}}}
			began := time.Now()
			quiet := must(j.wait(t.Context(), 0, 0, time.Second))
			if slept := time.Since(began) == time.Second; slept != wantSleep || slept && quiet < 3 {
				t.Errorf("since %d: slept %v, up to position %d", since, slept, quiet)
			}
		}
	})
}
