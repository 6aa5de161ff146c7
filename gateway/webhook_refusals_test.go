package gateway

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// clearedAlarms gets the time at which each alarm ends.
type clearedAlarms chan time.Time

func (clearedAlarms) Alarm(_, _ string)   {}
func (c clearedAlarms) ClearAlarm(string) { c <- time.Now() }

func TestTheAlarmOfWebhooksEndsAnHourAfterTheLastRefusal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cleared := make(clearedAlarms, 2)
		a := newWebhookAlarms(cleared)
		for range refusalsForAlarm + 1 {
			<-time.After(time.Minute)
			a.refused("POST /a", http.StatusUnauthorized)
		}
		last := time.Now()
		if got := (<-cleared).Sub(last); got != time.Hour {
			t.Errorf("the alarm ended after %v, want an hour", got)
		}
	})
}
