package cron

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// answerAll answers the requests of a stream that are open, each a second after the last,
// until none comes any more.
func (s *shop) answerAll(stream string) {
	for answered := 0; ; answered++ {
		time.Sleep(time.Second)
		synctest.Wait()
		if len(s.history(stream)) == answered {
			return
		}
		for p := event.Position(1); p <= s.last(); p++ {
			s.Do(respond(p)) // one that is no open request is refused
		}
	}
}

func (s *shop) last() event.Position {
	v := s.Core.View()
	defer v.Close()
	return v.Mark.Last
}

// A backfill makes up for each of its times, whatever the schedule does where its own times
// overlap, and these go on.
func TestBackfillLeavesOutNothing(t *testing.T) {
	slow.Test(t)
	days := []string{"2025-12-25T00:00:00", "2025-12-26T00:00:00", "2025-12-27T00:00:00", "2025-12-28T00:00:00", "2025-12-29T00:00:00", "2025-12-30T00:00:00", "2025-12-31T00:00:00"}
	for _, policy := range []edriv1.ScheduleSpec_Overlap{
		edriv1.ScheduleSpec_OVERLAP_UNSPECIFIED, edriv1.ScheduleSpec_BUFFER_ONE, edriv1.ScheduleSpec_BUFFER_ALL, edriv1.ScheduleSpec_CANCEL_OTHER,
	} {
		t.Run(policy.String(), func(t *testing.T) {
			bubbled(t, func(t *testing.T, s *shop) {
				s.Must(create("a", &edriv1.ScheduleSpec{Cron: "0 0 * * *", Overlap: policy, Action: ask("asked", 30*24*time.Hour)}))
				s.run(func() {
					s.Must(backfill("a", epoch2026.Add(-7*24*time.Hour), epoch2026.Add(-time.Second)))
					wantHistory(t, s, "asked", days[0])
					time.Sleep(24 * time.Hour) // the first is still open
					wantHistory(t, s, "asked", days[0], "2026-01-02T00:00:00")
				})
				s.Reopen()
				s.run(func() {
					synctest.Wait()
					s.answerAll("asked")
				})
				want := append([]string{days[0], "2026-01-02T00:00:00"}, days[1:]...)
				wantHistory(t, s, "asked", want...)
				wantHistory(t, s, "schedule/a")
				if got := s.of("a"); got.Fired != 8 || got.Skipped != 0 || got.Running != 0 {
					t.Errorf("got %+v, %d run", got.Counters, got.Running)
				}
			})
		})
	}
}

// Its fires do not wait for each other if it says so, or the schedule does and it does not.
func TestBackfillOfFiresThatDoNotWait(t *testing.T) {
	for _, c := range []struct {
		schedule, own edriv1.ScheduleSpec_Overlap
		want          int
	}{
		{edriv1.ScheduleSpec_SKIP, edriv1.ScheduleSpec_ALLOW, 7},
		{edriv1.ScheduleSpec_ALLOW, edriv1.ScheduleSpec_OVERLAP_UNSPECIFIED, 7},
		{edriv1.ScheduleSpec_ALLOW, edriv1.ScheduleSpec_BUFFER_ALL, 1},
	} {
		t.Run(fmt.Sprint(c.schedule, c.own), func(t *testing.T) {
			bubbled(t, func(t *testing.T, s *shop) {
				s.Must(create("a", &edriv1.ScheduleSpec{Cron: "0 0 * * *", Overlap: c.schedule, Action: ask("asked", time.Hour)}))
				s.run(func() {
					b := backfill("a", epoch2026.Add(-7*24*time.Hour), epoch2026.Add(-time.Second))
					b.GetBackfillSchedule().Overlap = c.own
					s.Must(b)
					synctest.Wait()
				})
				if got := s.history("asked"); len(got) != c.want || s.of("a").Running != c.want {
					t.Errorf("%d were sent: %q; %d run", len(got), got, s.of("a").Running)
				}
			})
		})
	}
}

// A backfill goes on beside changes of its schedule, with the times that it has then.
func TestBackfillBesideChanges(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		spec := &edriv1.ScheduleSpec{Cron: "0 0 * * *", Action: ask("asked", time.Hour)}
		s.Must(create("a", spec))
		s.run(func() {
			s.Must(backfill("a", epoch2026.Add(-3*24*time.Hour), epoch2026.Add(-time.Second)))
			synctest.Wait()
			s.Must(pauseOf("a", true, ""))
			spec.Cron = "0 12 * * *"
			s.Must(update("a", spec))
			s.answerAll("asked")
		})
		want := []string{"2025-12-29T00:00:00", "2025-12-29T12:00:00", "2025-12-30T12:00:00", "12:00:00"} // of the 31st
		if got := s.history("asked"); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// The times of an interval go back beyond the moment at which the schedule was made.
func TestBackfillOfAnInterval(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		s.Must(create("a", every(24*time.Hour)))
		bounded := every(24 * time.Hour)
		bounded.Start, bounded.Action = epoch2026.Add(-24*time.Hour).UnixNano(), appendTo("bounded")
		s.Must(create("b", bounded))
		s.run(func() {
			for _, name := range []string{"a", "b"} {
				s.Must(backfill(name, epoch2026.Add(-3*24*time.Hour), epoch2026.Add(-time.Second)))
			}
			wantHistory(t, s, "ticks", "2025-12-29T00:00:00", "2025-12-30T00:00:00", "2025-12-31T00:00:00")
			wantHistory(t, s, "bounded", "2025-12-31T00:00:00")
			time.Sleep(24*time.Hour + time.Second)
			if got := s.history("ticks"); len(got) != 4 || got[3] != "2026-01-02T00:00:00" {
				t.Errorf("its own times: %q", got)
			}
		})
	})
}

// A backfill can be seen while it is under way, and stopped. Its open requests go on, and
// an event names the times that it leaves out.
func TestABackfillCanBeStopped(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		s.Must(create("a", &edriv1.ScheduleSpec{Cron: "0 0 * * *", Action: ask("asked", time.Hour)}))
		s.run(func() {
			s.Must(backfill("a", epoch2026.Add(-7*24*time.Hour), epoch2026.Add(-time.Second)))
			synctest.Wait()
			open := s.of("a").Backfills
			if len(open) != 1 || open[0].Through != epoch2026.Add(-7*24*time.Hour).UnixNano() || open[0].To != epoch2026.Add(-time.Second).UnixNano() {
				t.Fatalf("under way are %+v", open)
			}
			stop := &edriv1.StopBackfill{Name: "a", Batch: open[0].Batch}
			s.Must(&edriv1.Op{Op: &edriv1.Op_StopBackfill{StopBackfill: stop}})
			if code := s.Code(&edriv1.Op{Op: &edriv1.Op_StopBackfill{StopBackfill: stop}}); code != "not_found" {
				t.Errorf("stopped again: %q, want not_found", code)
			}
			s.answerAll("asked")
			time.Sleep(24*time.Hour + time.Second)
		})
		wantHistory(t, s, "asked", "2025-12-25T00:00:00", "2026-01-02T00:00:00")
		if open := s.of("a").Backfills; len(open) != 0 {
			t.Errorf("under way are %+v", open)
		}
		wantHistory(t, s, "schedule/a", "missed 2025-12-25T00:00:00-23:59:59 the backfill is stopped")
	})
}
