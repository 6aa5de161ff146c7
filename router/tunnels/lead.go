package tunnels

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/router"
)

const (
	// How long an end may stay away.
	handlerTime = 10 * time.Second
	callerTime  = 60 * time.Second
	// revokedTime is for an end whose credential was revoked: its client may have a newer one.
	revokedTime = 300 * time.Millisecond
	// lookTime is the wait between two looks at a delivery that was handed back, and before a loss is
	// proposed again.
	lookTime = time.Second
	tickTime = 50 * time.Millisecond
	// maxLosses is how many losses a tick proposes.
	maxLosses = 1000
)

// Leader is the part of a consensus.Node that Lead uses.
type Leader interface {
	Node
	Enqueue(op uint32, body []byte, done func(*event.Error))
}

// Lead proposes the loss of ends that stay away, until ctx ends. The leader runs it.
func (ts *Tunnels) Lead(ctx context.Context, node Leader) error {
	r := ts.relay
	defer r.stopWatching()
	if err := r.watchAll(node); err != nil {
		return err
	}
	for {
		var next <-chan time.Time
		wake := r.wake
		if r.tick(node, time.Now()) {
			next, wake = time.After(tickTime), nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-next:
		case <-wake:
		}
	}
}

// watchAll reads the open tunnels, and gives each absent end its full time.
func (r *relay) watchAll(node Node) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watched = map[*tunnel]struct{}{}
	v := node.View()
	defer v.Close()
	for row, err := range List(v, 0) {
		if err != nil {
			return err
		}
		r.updateLocked(row)
	}
	for _, t := range r.tunnels {
		t.revoked = [2]bool{}
		r.watchLocked(t)
	}
	return nil
}

func (r *relay) stopWatching() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watched = nil
	for _, t := range r.tunnels {
		r.watchLocked(t)
	}
}

// patience returns how long the end of a side may stay away; 0: it is there, or nobody misses it.
func (t *tunnel) patience(side int) time.Duration {
	switch {
	case t.State == stateEnded || t.ends[side] != nil:
		return 0
	case t.revoked[side]:
		return revokedTime
	case side == caller && !t.Kept:
		return callerTime
	case side == handler && t.State == stateAttached:
		return handlerTime
	case side == handler && t.Lost > 0:
		return lookTime
	}
	return 0
}

// tick proposes the loss of ends whose time is over. It reports whether another tick is needed.
func (r *relay) tick(node Leader, now time.Time) (again bool) {
	var losses []loseOp
	r.mu.Lock()
	for t := range r.watched {
		for side, due := range t.due {
			if !due.IsZero() && !now.Before(due) && len(losses) < maxLosses {
				t.due[side] = now.Add(lookTime) // in case the proposal is lost
				losses = append(losses, loseOp{t.ID, side == handler, t.sides[side].attachment, t.absence(side)})
			}
		}
	}
	again = len(r.watched) > 0
	r.mu.Unlock()
	for _, o := range losses {
		if o.reason == "" && awaitsAttempt(node, o.id) {
			continue
		}
		r.logger.Debug("an end of a tunnel is lost", "tunnel", o.id, "handler", o.handler, "reason", o.reason)
		node.Enqueue(ops.LoseTunnelEnd, o.encode(), func(err *event.Error) {
			if err == nil {
				r.lost.Add(1)
			}
		})
	}
	return again
}

// absence returns why an end is lost. It is empty for a tunnel that waits for its next handler.
func (t *tunnel) absence(side int) string {
	who := [...]string{caller: "caller", handler: "handler"}[side]
	switch {
	case t.revoked[side]:
		return "the tunnel's " + who + " has lost its rights"
	case side == handler && t.State == stateWaiting:
		return ""
	}
	return "the tunnel's " + who + " was gone for " + t.patience(side).String()
}

// awaitsAttempt reports whether the delivery that a tunnel has handed back is still pending. If the
// state cannot be read, the router meets the same error and ends the node.
func awaitsAttempt(node Node, id event.Position) bool {
	v := node.View()
	defer v.Close()
	taken, err := rowsOf(v).delivery(id)
	if taken == nil || err != nil {
		return true
	}
	pending, err := router.Taken(taken).Pending(v)
	return pending || err != nil
}
