package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

const (
	// firstPatience is how often the client looks at a stream. It notices silence after one to two looks.
	firstPatience = 3 * time.Second
	// maxPatience is a number of looks. They take longer than the 10 s in which a node answers a commit.
	maxPatience = 4
)

// silenceWatch decides when to give up a stream that owes results and brings no frames.
//
// Sending everything again elsewhere helps if the node is cut off from its cluster or stands still. It
// harms if the cluster is only slow: each try puts the same commits into the log once more. So the
// client first asks the node for its status, and stays while the node knows a leader.
type silenceWatch struct {
	server *server
	look   time.Duration // see firstPatience
	// owes reports whether anybody waits for a frame.
	owes func() bool
	// patience is set if a working node answers within maxPatience looks, if only with outcome_unknown.
	// The stream is given up after that time, whatever the node says.
	//
	// It is nil if a frame may take any time, as the end of a run does. The client then asks the node once
	// in maxPatience looks, and gives up if it gets no good answer at two looks in a row.
	patience *patience
}

// watch returns why the stream must be given up, or nil when ctx ends. The receiver sets heard for
// each frame.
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

// patience is how long a stream may be silent before its node is asked for its status. A node may be too
// busy to answer even that. So the patience doubles with each stream that is given up.
type patience struct {
	first     *time.Duration // Client.silenceAfter
	doublings atomic.Int32
}

func (p *patience) patienceNow() time.Duration {
	return *p.first * min(time.Duration(1)<<p.doublings.Load(), maxPatience)
}

// growPatience is for a try that ended without any result.
func (p *patience) growPatience() { p.doublings.Store(min(p.doublings.Load()+1, maxPatience)) }

// resetPatience is for a result.
func (p *patience) resetPatience() { p.doublings.Store(0) }
