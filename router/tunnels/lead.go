package tunnels

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router"
)

const (
	// These limit how long a handler or a caller may stay disconnected.
	handlerTime = 10 * time.Second
	callerTime  = 60 * time.Second
	// If the credential of a tunnel's caller or handler is revoked, that client has revokedTime to reconnect with a new
	// credential.
	revokedTime = 300 * time.Millisecond
	// lookTime is how often the leader checks whether a tunnel that has lost its handler will get another attempt. It
	// is also the delay before the leader proposes again that a caller or handler is gone.
	lookTime = time.Second
	tickTime = 50 * time.Millisecond
	// rightsTime is how often the leader checks the permissions of callers and handlers, and whether workers have room
	// for the waiting tunnels.
	rightsTime = 200 * time.Millisecond
	// maxLosses is how many callers and handlers the leader declares gone in one check.
	maxLosses = 1000
)

// Leader is the part of a consensus.Node that Lead uses.
type Leader interface {
	Node
	Enqueue(op uint32, body []byte, done func(*event.Error))
}

// Rights lets Tunnels.Lead check whether a caller or handler still has permission to use its tunnel.
type Rights interface {
	// Edition returns a number that changes whenever a principal may have lost a permission.
	Edition() uint64
	// Allows reports whether a principal still has a credential and a permission. An empty principal is anonymous.
	Allows(principal string, r core.Right) bool
}

// Lead runs on the leader until ctx ends. It commits that a tunnel's caller or handler is gone if that client stays
// disconnected or has lost its permissions. It also suspends idle tunnels if their workers need room for other tunnels.
func (ts *Tunnels) Lead(ctx context.Context, node Leader, rights Rights) error {
	r := ts.relay
	defer r.stopWatching()
	if err := r.watchAll(node); err != nil {
		return err
	}
	slots := &slots{relay: r, node: node, alarms: map[string]time.Time{}}
	defer func() { slots.endAlarms(time.Now().Add(alarmTime)) }()
	var look <-chan time.Time // nil while there is no tunnel
	for {
		if look == nil && (r.checkRights(rights) || len(slots.alarms) > 0) {
			look = time.After(rightsTime)
		}
		var next <-chan time.Time
		wake := r.wake
		if r.tick(node, time.Now()) {
			next, wake = time.After(tickTime), nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-look:
			look = nil
			if err := slots.look(time.Now()); err != nil {
				return err
			}
		case <-next:
		case <-wake:
		}
	}
}

// watchAll loads the open tunnels on a new leader, and restarts the timeout of each disconnected caller or handler.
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
		t.denied, t.checked = [2]bool{}, 0
		r.watchLocked(t)
	}
	return nil
}

// checkRights flags the callers and handlers that have lost their permissions. The node to which such a client is
// connected checks that too. But the client may be switching nodes, and its node may be dead or cut off. The result
// reports whether any tunnels exist.
func (r *relay) checkRights(rights Rights) bool {
	edition := rights.Edition() + 1
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.tunnels {
		if t.State == stateEnded || t.checked == edition && t.denied == [2]bool{} {
			continue
		}
		t.checked = edition
		r.checkCredentialLocked(t, rights)
		for side := range t.sides {
			s := &t.sides[side]
			if denied := s.ticket != "" && !rights.Allows(s.principal, t.right(side)); denied != t.denied[side] {
				t.denied[side], t.due[side] = denied, time.Time{}
				r.watchLocked(t)
			}
		}
	}
	return len(r.tunnels) > 0
}

func (r *relay) stopWatching() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watched = nil
	for _, t := range r.tunnels {
		r.watchLocked(t)
	}
}

// absenceTimeout returns how long the tunnel's caller or handler may stay disconnected. It returns 0 if that client is
// connected, or if no timeout applies.
func (t *tunnel) absenceTimeout(side int) time.Duration {
	switch {
	case t.State == stateEnded || t.ends[side].isLocal():
		// If the client is connected to this node, its Session checks its permissions.
		return 0
	case t.revoked[side] || t.denied[side]:
		return revokedTime
	case t.ends[side] != nil:
		return 0
	case side == caller && t.credentialRevoked:
		// This applies only to an absent caller, because a connected caller may have a newer credential.
		return revokedTime
	case side == caller && !t.Kept:
		return callerTime
	case side == handler && t.State == stateAttached:
		return handlerTime
	case side == handler && t.Lost > 0 && !t.suspended:
		return lookTime
	}
	return 0
}

// tick finds the callers and handlers that have not reconnected in time, and proposes to declare them gone. It reports
// whether any timeouts are still running.
func (r *relay) tick(node Leader, now time.Time) (again bool) {
	var losses []loseOp
	r.mu.Lock()
	for t := range r.watched {
		for side, due := range t.due {
			if !due.IsZero() && !now.Before(due) && len(losses) < maxLosses {
				t.due[side] = now.Add(lookTime) // retry later, in case the proposal is lost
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

// absence returns the reason why the leader declares a tunnel's caller or handler gone. It returns "" for a tunnel that
// waits for its next handler.
func (t *tunnel) absence(side int) string {
	who := [...]string{caller: "caller", handler: "handler"}[side]
	switch {
	case t.revoked[side] || t.denied[side] || side == caller && t.credentialRevoked:
		return "the tunnel's " + who + " has lost its rights"
	case side == handler && t.State == stateWaiting:
		return ""
	}
	return "the tunnel's " + who + " was gone for " + t.absenceTimeout(side).String()
}

// awaitsAttempt reports whether the subscription will still offer a tunnel to another handler. If the state cannot be
// read, it returns true. The router will hit the same error and stop the node.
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
