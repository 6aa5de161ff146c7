package eventapi

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type durations struct {
	prometheus.Histogram
	count int
	sum   float64
}

func (d *durations) Observe(seconds float64) { d.count, d.sum = d.count+1, d.sum+seconds }

func TestCommitsOfAStreamAreTimedOnceWithoutAllocation(t *testing.T) {
	var seen durations
	c := &commitStream{service: &backend.Service{Metrics: &backend.Metrics{Streamed: &seen}}, limit: rpc.NoAnswerLimit, inFlight: rpc.NewInFlight(MaxStreamCommits)}
	arrived := time.Now().Add(-time.Hour)
	allocations := testing.AllocsPerRun(99, func() {
		c.done(rpc.CommitID{}, arrived, nil, nil)
		c.done(rpc.CommitID{}, arrived, nil, nil)
		_ = c.flush(func([]byte) error { return nil })
	})
	if hours := int(seen.sum/200) / 3600; allocations != 0 || seen.count != 200 || hours != 1 {
		t.Errorf("%v allocations, %d commits of %d h; want 0, 200 of 1 h", allocations, seen.count, hours)
	}
}
