package outage

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestWarningsComeAfterThePatienceAndThenRarely(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var o Outage
		for range 2 {
			if o.WarningDue(0, 0) {
				t.Error("a warning is due although nothing fails")
			}
			var begun int
			var warned []time.Duration
			for range 30 {
				if o.Begin() {
					begun++
				}
				if o.WarningDue(3*time.Second, 20*time.Second) {
					warned = append(warned, o.Lasted())
				}
				time.Sleep(time.Second)
			}
			if want := []time.Duration{3 * time.Second, 23 * time.Second}; begun != 1 || !slices.Equal(warned, want) {
				t.Errorf("%d beginnings and warnings after %v, want 1 and %v", begun, warned, want)
			}
			o.End()
		}
	})
}
