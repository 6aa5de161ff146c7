package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/server/internal/metrics"
)

const (
	sampleEvery = 10 * time.Second
	samplesKept = int(time.Hour / sampleEvery)
)

// totals are counters of the cluster's work, as this node has applied it.
type totals struct {
	at                       time.Time // zero: the node is not ready, so it may apply old entries
	events                   uint64
	attempts, failed, dead   uint64
	started, completed, lost uint64
}

// rates keeps the samples of the last hour.
type rates struct {
	mu      sync.Mutex
	last    totals
	samples []*edriv1.RateSample // they never change
}

// add makes a sample of the work since the last call.
func (r *rates) add(now totals, commitP99 time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	was := r.last
	if !now.at.IsZero() && now.at.Before(was.at) { // begin has overtaken this call, and the differences would be negative
		return
	}
	r.last = now
	if was.at.IsZero() || now.at.IsZero() {
		return
	}
	oldest := now.at.Add(-time.Hour).UnixNano()
	for len(r.samples) > 0 && (len(r.samples) >= samplesKept || r.samples[0].End <= oldest) {
		r.samples = r.samples[1:]
	}
	r.samples = append(r.samples, &edriv1.RateSample{
		End: now.at.UnixNano(), Interval: int64(now.at.Sub(was.at)), Events: now.events - min(was.events, now.events),
		Deliveries: now.attempts - was.attempts, FailedDeliveries: now.failed - was.failed, DeadLetters: now.dead - was.dead,
		RunsStarted: now.started - was.started, RunsCompleted: now.completed - was.completed, RunsFailed: now.lost - was.lost,
		CommitP99: int64(commitP99),
	})
}

// begin starts a new interval, without a sample of the time before it.
func (r *rates) begin(now totals) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = now
}

func (r *rates) list() []*edriv1.RateSample {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.samples)
}

// sampleRates takes samples until ctx ends. watchReady begins an interval when the node's readiness changes.
func (s *Server) sampleRates(ctx context.Context) {
	ticker := time.NewTicker(sampleEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.rates.add(s.totals(), metrics.CommitP99())
		}
	}
}

func (s *Server) totals() (t totals) {
	if s.node.Ready() != nil {
		return t
	}
	v := s.node.View()
	t.at, t.events = time.Now(), uint64(v.Mark.Last)
	v.Close()
	t.attempts, t.failed, t.dead = s.machines.Router.Finished()
	t.started, t.completed, t.lost = s.machines.Workflows.Totals()
	return t
}
