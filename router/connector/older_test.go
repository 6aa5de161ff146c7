package connector

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/forward"
)

func TestACallToAnOlderClusterIsAnAlarm(t *testing.T) {
	var status client.Status
	alarm := false
	o := &olderSide{
		status: func(context.Context) (client.Status, error) { return status, nil },
		raise:  func(string) { alarm = true },
		clear:  func() { alarm = false },
	}
	call := "key/call:" + forward.Call(ids.Hash{1}, time.Hour)
	for _, c := range []struct {
		key   string
		level uint32
		alarm bool
	}{{"key", feature.Calls - 1, false}, {call, feature.Calls - 1, true}, {call, feature.Calls, false}} {
		status.FeatureLevel, o.next = c.level, time.Time{}
		o.notice(t.Context(), c.key)
		if alarm != c.alarm {
			t.Errorf("%+v: the alarm is %v", c, alarm)
		}
	}
}
