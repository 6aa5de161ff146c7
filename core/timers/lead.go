package timers

import (
	"context"
	"log/slog"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/outage"
	"github.com/edri-io/edri/internal/format/ops"
)

const (
	// The cluster's time may jump when another clock joins the median, so that no
	// wait for it is longer than this.
	maxWait = time.Second
	// After a fire that was refused.
	retryPause = 100 * time.Millisecond
	// A timer that is later than this shows that there was an outage.
	overdueAfter = time.Second
	// maxYield is how long the timers wait for other loops after an outage.
	maxYield = 10 * time.Second
)

// Cluster is the part of a consensus.Node that the leader's loop uses.
type Cluster interface {
	Now() int64
	Applied() <-chan struct{}
	View() *core.View
	Propose(ctx context.Context, op uint32, body []byte) error
}

// Run fires due timers until the context ends. The leader runs it. An error is that of
// reading the table.
func (t *Table) Run(ctx context.Context, c Cluster, logger *slog.Logger) error {
	l := t.Lead(c, logger)
	for ctx.Err() == nil {
		applied := c.Applied()
		// A timer that is set from here on closes applied: it is not missed.
		next, err := l.Step(ctx)
		if err != nil {
			return err
		}
		if now := c.Now(); next > now {
			wait(ctx, applied, time.Duration(next-now))
		}
	}
	return nil
}

// Leader fires due timers, for who makes its steps: Run, or a cluster for tests.
type Leader struct {
	table   *Table
	cluster Cluster
	logger  *slog.Logger
	next    int64 // when to look at the table
	late    bool  // the last fire was refused

	// outageEnd is when the leader noticed the last outage, or 0 if the timers have caught up with it.
	outageEnd int64
	// yields is true until the other loops have caught up with the last outage. A new leader follows an outage.
	yields bool
}

// Lead returns a leader that has not looked at the table yet.
func (t *Table) Lead(c Cluster, logger *slog.Logger) *Leader {
	return &Leader{table: t, cluster: c, logger: logger, next: math.MinInt64, outageEnd: c.Now(), yields: true}
}

// Step fires timers that are due, and returns when the next may be, in cluster time, unless one is
// set before; math.MaxInt64: there is none.
func (l *Leader) Step(ctx context.Context) (next int64, err error) {
	l.next = min(l.next, l.table.sooner.Swap(math.MaxInt64))
	if l.next > l.cluster.Now() {
		return l.next, nil
	}
	if l.next, err = earliest(l.cluster); err != nil || l.next > l.cluster.Now() {
		l.outageEnd, l.yields = 0, false
		return l.next, err
	}
	if waits, err := l.waitsForOthers(); waits || err != nil {
		return l.cluster.Now() + int64(retryPause), err
	}
	refused := l.cluster.Propose(ctx, ops.Fire, encodeFire(maxFire))
	late := refused != nil && !outage.MayBePlanned(refused)
	if late && !l.late && ctx.Err() == nil {
		l.logger.Warn("timers that are due wait", "error", refused)
	}
	l.late = late
	if refused != nil {
		l.next = l.cluster.Now() + int64(retryPause)
		l.outageEnd, l.yields = l.next, true
	}
	return l.next, nil // of one that has fired: there may be more
}

// waitsForOthers reports whether the due timers must wait for a loop that is catching up with an outage. Otherwise
// a timeout could overtake a scheduled event that was due before it.
func (l *Leader) waitsForOthers() (bool, error) {
	now := l.cluster.Now()
	if l.outageEnd == 0 && l.next < now-int64(overdueAfter) {
		l.outageEnd, l.yields = now, true
	}
	if l.yields && now < l.outageEnd+int64(maxYield) {
		v := l.cluster.View()
		defer v.Close()
		for _, c := range l.table.clocks {
			if behind, err := c.IsBehind(v, min(now, l.outageEnd)); behind || err != nil {
				return behind, err
			}
		}
	}
	l.yields = false
	return false, nil
}

// earliest returns when the first timer is due, math.MaxInt64 if there is none.
func earliest(c Cluster) (int64, error) {
	v := c.View()
	defer v.Close()
	return Earliest(v)
}

// Earliest returns when the first timer of a view is due, math.MaxInt64 if there is none.
func Earliest(v *core.View) (int64, error) {
	it := v.Scan(name, nil, nil, false)
	defer it.Close()
	if !it.Next() {
		return math.MaxInt64, it.Err()
	}
	timer, _, _, err := decodeRow(it.Key(), it.Value())
	return timer.Due, err
}

// wait returns after d, at the latest after maxWait, or when more was applied.
func wait(ctx context.Context, applied <-chan struct{}, d time.Duration) {
	timer := time.NewTimer(min(d, maxWait))
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-applied:
	case <-timer.C:
	}
}
