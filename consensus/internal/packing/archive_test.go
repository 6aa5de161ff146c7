package packing

import (
	"context"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

func TestPackingForTheArchiveWaitsOnlyWhileItIsAheadOfNewEvents(t *testing.T) {
	t.Parallel()
	segment := log.SegmentInfo{First: 1, Last: 1000, Bytes: 100_000}
	for newEvents, want := range map[event.Position]int{0: 200_000, 500: 100_000, 1000: 0} {
		last, waited := segment.Last, 0
		pace := keepUp(segment, func() event.Position { return last }, func(_ context.Context, bytes int) error {
			waited += bytes
			return nil
		})
		last += newEvents
		for range 200 { // the segment is written, and then checked
			if err := pace(t.Context(), 1000); err != nil {
				t.Fatal(err)
			}
		}
		if waited != want {
			t.Errorf("after %d new events %d bytes waited, want %d", newEvents, waited, want)
		}
	}
}

func TestTheRateOfRewritesRisesWithTheirBacklog(t *testing.T) {
	t.Parallel()
	for backlog, want := range map[int]int64{0: busyPackRate, 1: busyPackRate, 4: 8 * busyPackRate, 1000: maxPackRate} {
		if got := rateFor(true, backlog); got != want {
			t.Errorf("the rate with %d segments to rewrite is %d, want %d", backlog, got, want)
		}
	}
}
