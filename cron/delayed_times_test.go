package cron

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

func timed(id string, at time.Time) *edriv1.Op {
	op := later1(id, at)
	op.GetAppendLater().IdPerTime = true
	return op
}

func delayedBy(d time.Duration) *edriv1.Op {
	op := later1("delayed", time.Unix(0, 0))
	op.GetAppendLater().Delay = int64(d)
	return op
}

func TestEachDueTimeMakesAnotherEvent(t *testing.T) {
	t.Parallel()
	now := epoch2026.UnixNano()
	s := newShop(t, standing(&now))
	first, second := epoch2026.Add(time.Minute), epoch2026.Add(time.Hour)
	for i, at := range []time.Time{second, first, second} {
		if got := s.Must(timed("a", at)).GetAppendsLater().Duplicate; got != (i == 2) {
			t.Errorf("event %d: duplicate is %v", i, got)
		}
	}
	otherType, otherStream := timed("a", first), timed("a", epoch2026)
	otherType.GetAppendLater().Event.Type = "other"
	otherStream.GetAppendLater().Stream = "other"
	for _, op := range []*edriv1.Op{otherType, otherStream, later1("a", epoch2026)} {
		if code := s.Code(op); code != "id_conflict" {
			t.Errorf("%v: got %q, want id_conflict", op, code)
		}
	}
	s.Reopen()
	now = second.UnixNano()
	s.ring()
	s.Must(timed("a", first)) // a repeat after the event has come
	s.ring()
	if got, want := s.ids("ticks")+s.ids(StreamDelayed), "a@"+formatTime(first.UnixNano())+" a@"+formatTime(now); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOneCancelTakesBackAllTimesOfAnID(t *testing.T) {
	t.Parallel()
	now := epoch2026.UnixNano()
	s := newShop(t, standing(&now))
	s.Must(later1("b", epoch2026))
	s.Must(later1("a", epoch2026))
	for i := 1; i < maxTimesPerID; i++ {
		s.Must(timed("a", epoch2026.Add(time.Duration(i))))
	}
	if code := s.Code(timed("a", epoch2026.Add(time.Minute))); code != "quota_exceeded" {
		t.Errorf("one too many: got %q", code)
	}
	s.Must(cancelLater("a"))
	now += int64(time.Hour)
	s.ring()
	if got := s.ids("ticks"); got != "b" {
		t.Errorf("got %s, want b", got)
	}
}

func TestOptionsOfDelayedEventsAreChecked(t *testing.T) {
	t.Parallel()
	now := epoch2026.UnixNano()
	s := newShop(t, standing(&now))
	if got := s.Must(delayedBy(time.Hour)).GetAppendsLater().At; got != now+int64(time.Hour) {
		t.Errorf("a delay of an hour ends at %s", formatTime(got))
	}
	if code := s.Code(delayedBy(math.MaxInt64)); code != "invalid" {
		t.Errorf("the longest delay: got %q", code)
	}
	for _, op := range []*edriv1.Op{delayedBy(-1), timed(strings.Repeat("x", event.MaxNameBytes), epoch2026)} {
		if _, _, err := s.Check(op); err == nil {
			t.Errorf("%v is accepted", op)
		}
	}
}
