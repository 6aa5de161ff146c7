package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

const (
	// firstPatience is how often the client checks whether a stream has received data. So it detects a silent stream
	// after one or two intervals.
	firstPatience = 3 * time.Second
	// maxPatience is the maximum number of check intervals (firstPatience) for which a stream may be silent. Together
	// the intervals exceed the 10 s within which a node answers a commit.
	maxPatience = 4
)

// silenceWatch decides when to abandon a stream that receives no frames while results are outstanding.
//
// Sending everything again elsewhere helps if the node is cut off from its cluster or frozen. It does harm if the
// cluster is only slow: each try puts the same commits into the log once more. So the client first asks the node for
// its status, and keeps the stream while the node knows a leader.
type silenceWatch struct {
	server *server
	look   time.Duration // interval between checks, see firstPatience
	// owes reports whether the client is waiting for a frame from the node. Silence matters only then.
	owes func() bool
	// patience is the timeout for a silent stream. It is set for streams on which a working node always answers
	// within maxPatience intervals, at least with outcome_unknown. After that time, the stream is abandoned whatever
	// the node's status is.
	//
	// patience is nil if a frame may take any time, as when waiting for the end of a run. The client then asks for the
	// node's status every maxPatience intervals. It abandons the stream if two checks in a row fail.
	patience *patience
}

// watch blocks until the stream has been silent for too long, and then returns an error. It returns nil when ctx ends.
// The receiving goroutine sets the given flag whenever a frame arrives.
func (w silenceWatch) watch(ctx context.Context, heard *atomic.Bool) error {
	tick := time.NewTicker(w.look)
	defer tick.Stop()
	for owes, looks := false, time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		owed := owes
		if owes = w.owes(); heard.Swap(false) || !owed || !owes {
			looks = 0
			continue
		}
		looks++
		giveUp := false
		switch {
		case w.patience != nil:
			giveUp = looks >= maxPatience || looks*w.look >= w.patience.patienceNow() && !w.server.knowsLeader(ctx)
		case looks < maxPatience:
		case w.server.knowsLeader(ctx):
			looks = 0
		default:
			giveUp = looks > maxPatience
		}
		if giveUp && ctx.Err() == nil {
			if w.patience != nil {
				w.patience.growPatience()
			}
			return fmt.Errorf("no result within %v", looks*w.look)
		}
	}
}

// knowsLeader reports whether the node answers and belongs to a cluster that works.
func (n *server) knowsLeader(ctx context.Context) bool {
	status, err := n.askStatus(ctx)
	return err == nil && status.LeaderId != ""
}

// patience is how long a stream may be silent before the client asks the node for its status. A node may be too busy
// to answer even the status request. So this timeout doubles each time the client abandons a stream.
type patience struct {
	first     *time.Duration // the initial timeout; points to Client.silenceAfter
	doublings atomic.Int32
}

func (p *patience) patienceNow() time.Duration {
	return *p.first * min(time.Duration(1)<<p.doublings.Load(), maxPatience)
}

// growPatience doubles the timeout, up to a limit. Call it after an attempt that got no result.
func (p *patience) growPatience() { p.doublings.Store(min(p.doublings.Load()+1, maxPatience)) }

// resetPatience restores the initial timeout. Call it when a result arrives.
func (p *patience) resetPatience() { p.doublings.Store(0) }
