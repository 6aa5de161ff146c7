package cron

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

// wantAlarmAfter lets simulated time pass, and checks the alarm. An empty want means no alarm.
func wantAlarmAfter(t *testing.T, s *shop, d time.Duration, want string) {
	t.Helper()
	time.Sleep(d)
	if got := s.alarmed(); !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("got the alarm %q, want %q", got, want)
	}
}

func TestARunThatKeepsBlockingItsScheduleIsAnAlarm(t *testing.T) {
	for overlap, want := range map[edriv1.ScheduleSpec_Overlap]string{
		edriv1.ScheduleSpec_OVERLAP_UNSPECIFIED: problemBlocked,
		edriv1.ScheduleSpec_BUFFER_ALL:          problemBlocked,
		edriv1.ScheduleSpec_SKIP:                "",
	} {
		bubbled(t, func(t *testing.T, s *shop) {
			withRuns(t, s)
			spec := startAndReplace(40 * time.Minute)
			spec.Overlap = overlap
			s.Must(create("a", spec))
			s.run(func() {
				wantAlarmAfter(t, s, 121*time.Minute, "")
				wantAlarmAfter(t, s, 40*time.Minute, want)
				s.endRun(1)
				wantAlarmAfter(t, s, time.Minute, "")
				wantAlarmAfter(t, s, 80*time.Minute, "")
			})
		})
	}
}

func TestCatchUpThatOverlapSkipsIsAnAlarm(t *testing.T) {
	for overlap, want := range map[edriv1.ScheduleSpec_Overlap]string{
		edriv1.ScheduleSpec_OVERLAP_UNSPECIFIED: problemCatchUp,
		edriv1.ScheduleSpec_BUFFER_ALL:          "",
	} {
		bubbled(t, func(t *testing.T, s *shop) {
			withRuns(t, s)
			spec := startAndReplace(time.Minute)
			spec.Overlap, spec.CatchUp = overlap, edriv1.ScheduleSpec_ALL
			s.Must(create("a", spec))
			time.Sleep(5 * time.Minute)
			s.run(func() {
				wantAlarmAfter(t, s, 30*time.Second, want)
				s.endRun(1)
				wantAlarmAfter(t, s, time.Minute, "")
			})
		})
	}
}

func TestAnUnansweredRequestIsAnAlarmUntilALaterOneIsAnswered(t *testing.T) {
	const want = "has sent a request that nobody has answered"
	bubbled(t, func(t *testing.T, s *shop) {
		spec := every(time.Minute)
		spec.Action = ask("asked", 30*time.Second)
		s.Must(create("a", spec))
		s.run(func() {
			wantAlarmAfter(t, s, 91*time.Second, "")
			s.ring()
			wantAlarmAfter(t, s, 2*time.Second, want)
			wantAlarmAfter(t, s, 30*time.Second, want) // the next fire has come
		})
		s.run(func() {
			wantAlarmAfter(t, s, 2*time.Second, want)
			s.Must(respond(2))
			wantAlarmAfter(t, s, 20*time.Second, "")
		})
	})
}

func TestAnActionWithoutItsBucketIsAnAlarm(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		spec := every(time.Minute)
		spec.Action = transact(&edriv1.KeyTransaction{Then: []*edriv1.KeyOp{putKey("typo", "k", "v")}})
		s.Must(create("a", spec))
		s.run(func() {
			wantAlarmAfter(t, s, 90*time.Second, problemNotFound)
			s.Must(remove("a"))
			wantAlarmAfter(t, s, time.Minute, "")
		})
	})
}

func TestAnActionWithAFullBucketIsAnAlarm(t *testing.T) {
	bubbled(t, func(t *testing.T, s *shop) {
		s.Must(&edriv1.Op{Op: &edriv1.Op_CreateBucket{CreateBucket: &edriv1.CreateBucket{Name: "b", Config: &edriv1.BucketConfig{MaxKeys: 1}}}})
		spec := every(time.Minute)
		spec.Action = transact(&edriv1.KeyTransaction{Then: []*edriv1.KeyOp{putKey("b", "k", "v"), putKey("b", "l", "v")}})
		s.Must(create("a", spec))
		s.run(func() { wantAlarmAfter(t, s, 90*time.Second, problemFull) })
	})
}
