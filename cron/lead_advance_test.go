package cron

import (
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

func TestOverdueFiresOfAllSchedulesKeepTheirOrder(t *testing.T) {
	for _, c := range []struct {
		catchUp edriv1.ScheduleSpec_CatchUp
		most    uint32
		fires   int
	}{{edriv1.ScheduleSpec_LAST, 0, 2}, {edriv1.ScheduleSpec_ALL, 300, 501}} {
		for _, ledBefore := range []bool{true, false} {
			bubbled(t, func(t *testing.T, s *shop) {
				for i, name := range []string{"open", "close"} {
					spec := every(2 * time.Minute)
					spec.Start = epoch2026.Add(time.Duration(i+1) * time.Minute).UnixNano()
					spec.CatchUp, spec.CatchUpCap = c.catchUp, c.most
					s.Must(create(name, spec))
				}
				if ledBefore {
					s.run(func() { time.Sleep(time.Second) })
				}
				time.Sleep(501*time.Minute + 30*time.Second)
				s.run(func() { time.Sleep(time.Second) })
				if got := s.history("ticks"); len(got) != c.fires || !slices.IsSorted(got) {
					t.Errorf("%v: got %q, want %d times in order", c.catchUp, got, c.fires)
				}
			})
		}
	}
}
