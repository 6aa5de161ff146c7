package cron

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestDelayedEventThatIsADuplicateIsReported(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]int{feature.DelayedDuplicates - 1: 0, feature.DelayedDuplicates: 1} {
		now := epoch2026.UnixNano()
		s := openShopIn(t, t.TempDir(), standing(&now), testEpoch, level)
		t.Cleanup(func() { _ = s.Core.Close() })
		for range 2 {
			s.Must(later1("a", epoch2026))
			s.ring()
		}
		if got := len(strings.Fields(s.ids(StreamDelayed))); got != want || s.ids("ticks") != "a" {
			t.Errorf("level %d: got %d reports and the events %q, want %d and one event", level, got, s.ids("ticks"), want)
		}
	}
}

func TestADelayedEventWithAKnownIDIsNeverDropped(t *testing.T) {
	t.Parallel()
	now := epoch2026.UnixNano()
	s := newShop(t, standing(&now))
	due, later := epoch2026.Add(time.Minute), epoch2026.Add(time.Hour)
	otherType := later1("a", due)
	otherType.GetAppendLater().Event.Type = "other"
	s.Must(later1("a", due))
	for _, state := range []string{"waits", "has come"} {
		if !s.Must(later1("a", due)).GetAppendsLater().Duplicate {
			t.Errorf("the event %s, and its repeat is no duplicate", state)
		}
		for _, op := range []*edriv1.Op{later1("a", later), otherType} {
			if code := s.Code(op); code != "id_conflict" {
				t.Errorf("the event %s: got %q for %v, want id_conflict", state, code, op)
			}
		}
		now = due.UnixNano()
		s.ring()
	}
	if got := s.ids("ticks") + s.ids(StreamDelayed); got != "a" {
		t.Errorf("got the events %q, want one event and no report", got)
	}
}
