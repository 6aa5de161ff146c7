package nodes

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

const (
	// FirstPatience is how often the client checks whether a stream has received data. So it detects a silent stream
	// after one or two intervals.
	FirstPatience = 3 * time.Second
	// MaxPatience is the maximum number of check intervals (FirstPatience) for which a stream may be silent. Together
	// the intervals exceed the 10 s within which a node answers a commit.
	MaxPatience = 4
)

// SilenceWatch decides when to abandon a stream that receives no frames while results are outstanding.
//
// Sending everything again elsewhere helps if the node is cut off from its cluster or frozen. It does harm if the
// cluster is only slow: each try puts the same commits into the log once more. So the client first asks the node for
// its status, and keeps the stream while the node knows a leader.
type SilenceWatch struct {
	Server   *Server
	Interval time.Duration // interval between checks, see FirstPatience
	// Owes reports whether the client is waiting for a frame from the node. Silence matters only then.
	Owes func() bool
	// Patience is the timeout for a silent stream. It is set for streams on which a working node always answers
	// within MaxPatience intervals, at least with outcome_unknown. After that time, the stream is abandoned whatever
	// the node's status is.
	//
	// patience is nil if a frame may take any time, as when waiting for the end of a run. The client then asks for the
	// node's status every MaxPatience intervals. It abandons the stream if two checks in a row fail.
	Patience *Patience
}

// Watch blocks until the stream has been silent for too long, and then returns an error. It returns nil when ctx ends.
// The receiving goroutine sets the given flag whenever a frame arrives.
func (w SilenceWatch) Watch(ctx context.Context, heard *atomic.Bool) error {
	tick := time.NewTicker(w.Interval)
	defer tick.Stop()
	for owes, looks := false, time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		owed := owes
		if owes = w.Owes(); heard.Swap(false) || !owed || !owes {
			looks = 0
			continue
		}
		looks++
		giveUp := false
		switch {
		case w.Patience != nil:
			giveUp = looks >= MaxPatience || looks*w.Interval >= w.Patience.PatienceNow() && !w.Server.knowsLeader(ctx)
		case looks < MaxPatience:
		case w.Server.knowsLeader(ctx):
			looks = 0
		default:
			giveUp = looks > MaxPatience
		}
		if giveUp && ctx.Err() == nil {
			if w.Patience != nil {
				w.Patience.GrowPatience()
			}
			return fmt.Errorf("no result within %v", looks*w.Interval)
		}
	}
}

// knowsLeader reports whether the node answers and belongs to a cluster that works.
func (n *Server) knowsLeader(ctx context.Context) bool {
	status, err := n.AskStatus(ctx)
	return err == nil && status.LeaderId != ""
}

// Patience is how long a stream may be silent before the client asks the node for its status. A node may be too busy
// to answer even the status request. So this timeout doubles each time the client abandons a stream.
type Patience struct {
	first     *time.Duration // the initial timeout; points to Cluster.SilenceAfter
	doublings atomic.Int32
}

// PatienceNow returns the current timeout.
func (p *Patience) PatienceNow() time.Duration {
	return *p.first * min(time.Duration(1)<<p.doublings.Load(), MaxPatience)
}

// GrowPatience doubles the timeout, up to a limit. Call it after an attempt that got no result.
func (p *Patience) GrowPatience() { p.doublings.Store(min(p.doublings.Load()+1, MaxPatience)) }

// ResetPatience restores the initial timeout. Call it when a result arrives.
func (p *Patience) ResetPatience() { p.doublings.Store(0) }

// NewPatience returns the initial timeout for a stream.
func (c *Cluster) NewPatience() Patience { return Patience{first: &c.SilenceAfter} }
