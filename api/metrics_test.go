package api

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

type durations struct {
	prometheus.Histogram
	count int
	sum   float64
}

func (d *durations) Observe(seconds float64) { d.count, d.sum = d.count+1, d.sum+seconds }

func TestCommitsOfAStreamAreTimedOnceWithoutAllocation(t *testing.T) {
	var seen durations
	c := &commitStream{service: &service{metrics: &metrics{streamed: &seen}}, limit: noAnswerLimit, inFlight: newInFlight(maxStreamCommits)}
	arrived := time.Now().Add(-time.Hour)
	allocations := testing.AllocsPerRun(99, func() {
		c.done(identity{}, arrived, nil, nil)
		c.done(identity{}, arrived, nil, nil)
		_ = c.flush(func([]byte) error { return nil })
	})
	if hours := int(seen.sum/200) / 3600; allocations != 0 || seen.count != 200 || hours != 1 {
		t.Errorf("%v allocations, %d commits of %d h; want 0, 200 of 1 h", allocations, seen.count, hours)
	}
}

func TestRoutesAreTimedWithoutAllocation(t *testing.T) {
	m, err := newMetrics(nil)
	if err != nil {
		t.Fatal(err)
	}
	handle := m.timed("POST /v1/events", func(http.ResponseWriter, *http.Request) {})
	r := httptest.NewRequest(http.MethodPost, "/v1/events?stream=s", nil)
	if got := testing.AllocsPerRun(100, func() { handle(nil, r) }); got != 0 {
		t.Errorf("%v allocations, want none", got)
	}
}
