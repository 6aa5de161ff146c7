package cron

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

func TestHeldBySaysWhichScheduleARunHoldsUp(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		withRuns(t, s)
		held := func(chain uint64, scheduled time.Duration) Held {
			t.Helper()
			v := s.View()
			defer v.Close()
			h, err := HeldBy(v, chain, epoch2026.Add(scheduled).UnixNano())
			if err != nil {
				t.Fatal(err)
			}
			return h
		}
		want := func(when string, got, want Held) {
			t.Helper()
			if got != want {
				t.Errorf("%s: got %+v, want %+v", when, got, want)
			}
		}
		spec := startAndReplace(time.Minute)
		spec.Overlap = edriv1.ScheduleSpec_SKIP
		s.Must(create("a", spec))
		s.run(func() {
			time.Sleep(90 * time.Second)
			next := epoch2026.Add(2 * time.Minute).UnixNano()
			want("before the next time", held(1, time.Minute), Held{Schedule: "a", Next: next})
			time.Sleep(time.Minute)
			want("after it", held(1, time.Minute), Held{Schedule: "a", Next: next, Fires: true})
			want("another run", held(2, time.Minute), Held{})
			s.endRun(1)
			want("a run that has ended", held(1, time.Minute), Held{})
			time.Sleep(time.Minute)
			want("the next run", held(2, 3*time.Minute), Held{Schedule: "a", Next: epoch2026.Add(4 * time.Minute).UnixNano()})
			s.Must(backfill("a", epoch2026.Add(-time.Hour), epoch2026.Add(-30*time.Minute)))
			time.Sleep(time.Second)
			want("a run of a backfill, which waits", held(3, -time.Hour), Held{Schedule: "a", Fires: true})
			s.Must(remove("a"))
			want("without the schedule", held(2, 3*time.Minute), Held{})
		})
	})
}
