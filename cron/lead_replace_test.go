package cron

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/coretest"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
)

// slowRuns are runs that need time to end when they are canceled. As a state machine it has
// an operation by which one ends.
type slowRuns struct {
	scheduler *Scheduler
	started   []string // the times for which they were
	canceled  []uint64
	ended     map[uint64]bool
}

// StateMachine implements core.Machine.
func (r *slowRuns) StateMachine() core.StateMachine { return coretest.Machine(r) }

func (r *slowRuns) CheckStart([]byte) error { return nil }

func (r *slowRuns) StartIn(_ *core.Tx, _ []byte, _ string, scheduled int64) (uint64, event.Position, error) {
	r.started = append(r.started, clock(time.Unix(0, scheduled).UTC()))
	return uint64(len(r.started)), 1, nil
}

func (r *slowRuns) CancelIn(_ *core.Tx, number uint64) (bool, error) {
	r.canceled = append(r.canceled, number)
	return r.ended[number], nil
}

func (r *slowRuns) Name() string               { return "slowruns" }
func (r *slowRuns) Ops() (first, last uint32)  { return 90, 90 }
func (r *slowRuns) Check(uint32, []byte) error { return nil }
func (r *slowRuns) Apply(tx *core.Tx, _ uint32, number []byte) ([]byte, error) {
	return nil, r.scheduler.RunEnded(tx.In(machineName), binary.BigEndian.Uint64(number))
}

// withRuns gives a shop runs that schedules start.
func withRuns(t *testing.T, s *shop) *slowRuns {
	t.Helper()
	r := &slowRuns{scheduler: s.scheduler, ended: map[uint64]bool{}}
	s.scheduler.Runs = r
	mux, err := s.Machines.With(r)
	if err != nil {
		t.Fatal(err)
	}
	s.Machines = mux
	s.Reopen()
	return r
}

func (s *shop) endRun(number uint64) {
	s.Apply(machinetest.LeaderCommit(90, binary.BigEndian.AppendUint64(nil, number)))
}

func startAndReplace(every time.Duration) *edriv1.ScheduleSpec {
	return &edriv1.ScheduleSpec{Every: int64(every), Overlap: edriv1.ScheduleSpec_CANCEL_OTHER, Action: &edriv1.ScheduleAction{
		Action: &edriv1.ScheduleAction_Start{Start: &edriv1.StartRun{Type: "report"}},
	}}
}

// With cancel-other the newest fire waits until the run before it has cleaned up, once,
// whoever leads. Those that it takes the place of use up nothing of the limit.
func TestFireWaitsForTheEndOfTheCanceledRun(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		r := withRuns(t, s)
		spec := startAndReplace(10 * time.Second)
		spec.Limit = 3
		s.Must(create("a", spec))
		s.run(func() { time.Sleep(45 * time.Second) })
		if want := []string{"00:00:10"}; !slices.Equal(r.started, want) {
			t.Errorf("before the end of the first there are %q, want %q", r.started, want)
		}
		if got := s.of("a"); got.Running != 1 || got.Buffered != 1 || got.Left != 1 {
			t.Errorf("%d run, %d wait, %d are left", got.Running, got.Buffered, got.Left)
		}
		s.Reopen()
		s.endRun(1) // no node leads
		s.endRun(1)
		if want := []string{"00:00:10", "00:00:40"}; !slices.Equal(r.started, want) {
			t.Errorf("after it there are %q, want %q", r.started, want)
		}
		s.run(func() { time.Sleep(20 * time.Second) })
		s.endRun(2)
		if want := []string{"00:00:10", "00:00:40", "00:00:50"}; !slices.Equal(r.started, want) {
			t.Errorf("at the end there are %q, want %q", r.started, want)
		}
		if got := s.of("a"); !got.Ended || got.Fired != 3 || got.Skipped != 2 {
			t.Errorf("at the end: %+v", got)
		}
		if got, want := s.history("schedule/a"), []string{"skipped 00:00:20 overlap", "skipped 00:00:30 overlap"}; !slices.Equal(got, want) {
			t.Errorf("told %q, want %q", got, want)
		}
	})
}

// A run that ends at once when it is canceled holds up nothing.
func TestFireTakesThePlaceOfWhatEndsAtOnce(t *testing.T) {
	t.Parallel()
	now := epoch2026.UnixNano()
	s := newShop(t, standing(&now))
	r := withRuns(t, s)
	r.ended[1] = true
	s.Must(create("a", startAndReplace(time.Hour)))
	for i, want := range []string{"", "", reasonBuffered} {
		if got := s.Must(trigger("a")).GetScheduleFired().Reason; got != want {
			t.Errorf("fire %d: got %q, want %q", i, got, want)
		}
	}
	if got := s.of("a"); got.Running != 1 || got.Buffered != 1 || got.Fired != 2 {
		t.Errorf("%+v", got)
	}
}

func TestCanceledRunThatDoesNotEndIsAnAlarm(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		withRuns(t, s)
		s.Must(create("a", startAndReplace(time.Minute)))
		want := func(when, part string) {
			t.Helper()
			synctest.Wait()
			if got := s.alarmed(); (got == "") != (part == "") || !strings.Contains(got, part) {
				t.Errorf("%s the alarm is %q, want %q", when, got, part)
			}
		}
		s.run(func() {
			time.Sleep(2*time.Minute + replaceLong - time.Second)
			want("before it is long", "")
			time.Sleep(judgeEvery + time.Second)
			want("when it is", "the first schedule is a, its run is a/…")
			s.endRun(1)
			time.Sleep(judgeEvery)
			want("after its end", "")
			time.Sleep(replaceLong)
			want("while the next is canceled", "")
			time.Sleep(2 * time.Minute)
			want("when that is long", "its run is a/…")
		})
		want("without a leader", "")
		s.run(func() {
			time.Sleep(judgeEvery)
			want("of a new leader", "")
			time.Sleep(replaceLong)
			want("when it has led for long", "its run is a/…")
			s.Must(remove("a"))
			time.Sleep(judgeEvery)
			want("without the schedule", "")
		})
	})
}

// Nobody cancels the run of a backfill, which may take as long as it likes.
func TestFireThatWaitsForABackfillIsNoAlarm(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		withRuns(t, s)
		spec := startAndReplace(time.Hour)
		spec.Action.GetStart().Id = "report"
		s.Must(create("a", spec))
		s.Must(backfill("a", epoch2026.Add(-time.Hour), epoch2026.Add(-time.Minute)))
		s.run(func() {
			time.Sleep(time.Minute)
			if got := s.Must(trigger("a")).GetScheduleFired().Reason; got != reasonBuffered {
				t.Fatalf("beside the backfill's run the fire is %q", got)
			}
			time.Sleep(2 * replaceLong)
			if got := s.alarmed(); got != "" {
				t.Errorf("while the backfill's run goes on: %s", got)
			}
			s.endRun(1)
			time.Sleep(judgeEvery)
			s.Must(trigger("a"))                   // cancels the run that has begun now
			time.Sleep(replaceLong - 2*judgeEvery) // the look before the trigger may count, too
			if got := s.alarmed(); got != "" {
				t.Errorf("before the canceled run takes long: %s", got)
			}
			time.Sleep(4 * judgeEvery)
			if got := s.alarmed(); !strings.Contains(got, "its run is report") {
				t.Errorf("when the canceled run takes long the alarm is %q", got)
			}
		})
	})
}
