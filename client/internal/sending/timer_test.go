package sending

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAStoppedAlarmCanBeSetAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := NewAlarm(func() {})
		a.Set(time.Hour)
		a.Stop()
		a.Set(time.Second)
		time.Sleep(time.Minute)
		if !a.Rang() {
			t.Error("the alarm did not ring")
		}
	})
}
