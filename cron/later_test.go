package cron

import (
	"strings"
	"testing"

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
