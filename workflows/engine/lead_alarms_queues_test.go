package engine

import (
	"strings"
	"testing"
	"time"
)

func TestAQueueThatGrantsNothingIsAnAlarm(t *testing.T) {
	p, now := queued(t, &queueLimits{AtOnce: n32(1)})
	p.imports("a-1 a-2 a-3")
	l, err := p.engine.Begin(p)
	if err != nil {
		t.Fatal(err)
	}
	defer l.End()
	stuckWithin := func(d time.Duration) bool {
		for range d / alarmInterval {
			*now += int64(alarmInterval)
			for next := int64(0); next <= *now; {
				if next, err = l.Step(); err != nil {
					t.Fatal(err)
				}
			}
		}
		return strings.Contains(p.alarms["queue imports"], "none has got a permit")
	}
	equal(t, "after 4 minutes", stuckWithin(4*time.Minute), false)
	equal(t, "after 6 minutes", stuckWithin(2*time.Minute), true)
	p.Must(setImports(&queueLimits{AtOnce: n32(2)}))
	equal(t, "after a permit", stuckWithin(4*time.Minute), false)
	p.Must(pauseQueueOf("imports", true))
	equal(t, "while paused", stuckWithin(6*time.Minute), false)
	p.Must(pauseQueueOf("imports", false))
	p.Must(setImports(&queueLimits{Rate: n32(1), Per: new(int64(10 * time.Minute))}))
	equal(t, "within the span of a rate", stuckWithin(14*time.Minute), false)
	equal(t, "after that span", stuckWithin(2*time.Minute), true)
	p.Must(setImports(&queueLimits{AlarmAfter: new(int64(2 * time.Hour))}))
	equal(t, "with slow work", stuckWithin(time.Minute), false)
}
