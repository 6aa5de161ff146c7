package cron

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// jittered fires an hour after its time at most, of which these tests know when.
func jittered(spec *edriv1.ScheduleSpec) *edriv1.ScheduleSpec {
	spec.Jitter = int64(time.Hour)
	return spec
}

// A change between a time and its jittered moment does not lose the fire.
func TestChangesWithinJitterLoseNothing(t *testing.T) {
	at := epoch2026.Add(3 * time.Second)
	for name, c := range map[string]struct {
		change func(t *testing.T, s *shop, due time.Duration)
		ticks  []string
		told   []string
	}{
		"none": {func(*testing.T, *shop, time.Duration) {}, []string{"00:00:03"}, nil},
		"paused and resumed": {func(_ *testing.T, s *shop, _ time.Duration) {
			s.Must(pauseOf("a", true, ""))
			time.Sleep(time.Second)
			s.Must(pauseOf("a", false, ""))
			s.Must(pauseOf("a", true, ""))
			s.Must(pauseOf("a", false, "again"))
		}, []string{"00:00:03"}, nil},
		"paused for good": {func(_ *testing.T, s *shop, _ time.Duration) {
			s.Must(pauseOf("a", true, ""))
		}, nil, []string{"missed 1 00:00:03-00:00:03"}},
		"resumed too late": {func(_ *testing.T, s *shop, due time.Duration) {
			s.Must(pauseOf("a", true, ""))
			time.Sleep(due + time.Second)
			s.Must(pauseOf("a", false, ""))
		}, nil, []string{"missed 1 00:00:03-00:00:03"}},
		"described": {func(_ *testing.T, s *shop, _ time.Duration) {
			s.Must(update("a", jittered(&edriv1.ScheduleSpec{At: at.UnixNano(), Description: "x", Action: appendTo("ticks")})))
		}, []string{"00:00:03"}, nil},
		"put off": {func(_ *testing.T, s *shop, _ time.Duration) {
			s.Must(update("a", &edriv1.ScheduleSpec{At: at.Add(3 * time.Hour).UnixNano(), Action: appendTo("ticks")}))
		}, []string{"00:00:03", "03:00:03"}, nil},
		"limited": {func(_ *testing.T, s *shop, _ time.Duration) {
			s.Must(update("a", &edriv1.ScheduleSpec{At: at.Add(3 * time.Hour).UnixNano(), Limit: 1, Action: appendTo("ticks")}))
		}, []string{"00:00:03", "03:00:03"}, nil},
		"removed": {func(_ *testing.T, s *shop, _ time.Duration) {
			s.Must(remove("a"))
		}, nil, []string{"missed 1 00:00:03-00:00:03"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubbled(t, func(t *testing.T, s *shop) {
				s.Must(create("a", jittered(&edriv1.ScheduleSpec{At: at.UnixNano(), Action: appendTo("ticks")})))
				s.run(func() {
					time.Sleep(4 * time.Second)
					due := time.Duration(s.of("a").Due - time.Now().UnixNano())
					if due < time.Minute {
						t.Fatalf("due in %v: the jitter leaves no time for a change", due)
					}
					c.change(t, s, due)
				})
				s.Reopen() // and another leader
				s.run(func() { time.Sleep(5 * time.Hour) })
				wantHistory(t, s, "ticks", c.ticks...)
				wantHistory(t, s, "schedule/a", c.told...)
				s.wantNothingEarlier()
			})
		})
	}
}

// wantNothingEarlier checks that no earlier spec is kept longer than it is needed.
func (s *shop) wantNothingEarlier() {
	s.Helper()
	v := s.Core.View()
	defer v.Close()
	it := v.Scan(machineName, []byte{kindEarlier}, []byte{kindEarlier + 1}, false)
	defer it.Close()
	for it.Next() {
		s.Errorf("an earlier spec is left: %x", it.Key())
	}
}

// Times that passed while no node led are made up for by the schedule as it was, though it is
// changed before the next leader comes to them.
func TestChangesAfterAnOutageLoseNothing(t *testing.T) {
	for name, c := range map[string]struct {
		change *edriv1.Op
		ticks  int
		next   string
	}{
		"updated": {update("a", every(time.Hour)), 9, "01:00:00"},
		"paused":  {pauseOf("a", true, ""), 9, ""},
	} {
		t.Run(name, func(t *testing.T) {
			bubbled(t, func(t *testing.T, s *shop) {
				spec := every(time.Minute)
				spec.CatchUp = edriv1.ScheduleSpec_ALL
				s.Must(create("a", spec))
				s.run(func() { synctest.Wait() })
				time.Sleep(9*time.Minute + 30*time.Second)
				s.Must(c.change)
				s.run(func() { time.Sleep(time.Hour) })
				got := s.history("ticks")
				if len(got) < c.ticks || got[0] != "00:01:00" || got[c.ticks-1] != "00:09:00" || !slices.Equal(got[c.ticks:], compact(c.next)) {
					t.Errorf("got %q", got)
				}
				wantHistory(t, s, "schedule/a")
				s.wantNothingEarlier()
			})
		})
	}
}

func compact(text string) []string {
	if text == "" {
		return nil
	}
	return []string{text}
}

// A schedule that is removed tells of its unfinished work.
func TestRemovedScheduleTellsWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	now := epoch2026.UnixNano()
	s := newShop(t, standing(&now))
	s.Must(create("a", &edriv1.ScheduleSpec{Every: int64(time.Hour), Overlap: edriv1.ScheduleSpec_BUFFER_ALL, Action: ask("asked", time.Minute)}))
	s.Must(trigger("a"))
	s.Must(trigger("a"))
	s.Must(backfill("a", epoch2026.Add(-time.Hour), epoch2026))
	s.Must(remove("a"))
	v := s.Core.View()
	defer v.Close()
	var got []string
	for p := event.Position(1); p <= v.Mark.Last; p++ {
		r, err := v.Journal().Get(p)
		if err != nil {
			t.Fatal(err)
		}
		e, err := event.DecodeEvent(r.Event)
		if err != nil {
			t.Fatal(err)
		}
		if string(r.Stream) == "schedule/a" {
			got = append(got, e.Type)
		}
	}
	if !slices.Equal(got, []string{TypeSkipped, TypeMissed}) {
		t.Errorf("told %q", got)
	}
}
