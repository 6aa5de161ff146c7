package tunnels

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/router"
)

const (
	// How long an end may stay away.
	handlerTime = 10 * time.Second
	callerTime  = 60 * time.Second
	// revokedTime is for an end whose credential was revoked: its client may have a newer one.
	revokedTime = 250 * time.Millisecond
	// lookTime is the wait between two looks at a delivery that was handed back, and before a loss is
	// proposed again.
	lookTime = time.Second
	tickTime = 50 * time.Millisecond
	// maxLosses is how many losses a tick proposes.
	maxLosses = 1000
)

// tunnel is a tunnel in the leader's memory.
type tunnel struct {
	*Tunnel
	ends [2]*end // nil: not joined
	// due is when the absence of an end has an effect; zero: the end is not missed.
	due     [2]time.Time
	revoked [2]bool

	// taken is the last ack of a live tunnel's handler, for Write; nil: none has come in this round.
	taken *frames.Ack
	// moved is closed when taken or the row changes; nil: nobody waits.
	moved chan struct{}
}

// updateLocked takes a row over, unless it is older than the row in memory.
func (r *relay) updateLocked(row *Tunnel) {
	t := r.tunnels[row.ID]
	switch {
	case t == nil:
		t = &tunnel{Tunnel: row}
		r.tunnels[row.ID] = t
	case row.changes <= t.changes:
		return
	}
	old := t.Tunnel
	t.Tunnel = row
	for side, e := range t.ends {
		if row.sides[side].attachment != old.sides[side].attachment {
			t.due[side], t.revoked[side], t.taken = time.Time{}, false, nil
			if e != nil {
				e.evictLocked(stale(row, side))
			}
		}
	}
	if row.State != old.State && row.State == stateEnded || !row.Kept && row.round() != old.round() {
		t.tellLocked()
	}
	for _, e := range t.ends {
		if e != nil && row.Kept {
			e.offerLocked()
		}
	}
	t.signalLocked()
	r.watchLocked(t)
}

func (r *relay) forgetLocked(id event.Position) {
	if t := r.tunnels[id]; t != nil {
		for _, e := range t.ends {
			if e != nil {
				e.evictLocked(event.Errorf(event.CodeNotFound, "tunnel %d ended an hour ago, and is forgotten", id))
			}
		}
		r.watchLocked(t)
	}
}

func (t *tunnel) signalLocked() {
	if t.moved != nil {
		close(t.moved)
		t.moved = nil
	}
}

// tellLocked sends the state to the ends that have joined.
func (t *tunnel) tellLocked() {
	for side, e := range t.ends {
		if e == nil {
			continue
		}
		s := frames.State{Resume: t.ends[1-side] != nil, Lost: t.Lost, Ended: t.State == stateEnded, Error: t.Err(), Problem: t.Problem}
		if side == caller {
			s.Last = t.sides[handler].written.Frames
		}
		e.session.tellLocked(&frames.Packet{Channel: e.channel, Round: t.round(), What: frames.IsState, State: s})
	}
}

// watchLocked notes which ends of a tunnel are missed. It drops a tunnel that nobody needs.
func (r *relay) watchLocked(t *tunnel) {
	for side := range t.due {
		if wait := t.patience(side); wait == 0 {
			t.due[side] = time.Time{}
		} else if t.due[side].IsZero() {
			t.due[side] = time.Now().Add(wait)
		}
	}
	if t.due[caller].IsZero() && t.due[handler].IsZero() {
		delete(r.watched, t)
	} else {
		r.watched[t] = struct{}{}
		signal(r.wake)
	}
	if t.State == stateEnded && t.ends == [2]*end{} {
		delete(r.tunnels, t.ID)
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

// tick proposes the loss of ends whose time is over, and lets stalled ends resume. It reports whether
// another tick is needed.
func (r *relay) tick(now time.Time) (again bool) {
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
	for s := range r.sessions {
		s.resumeLocked()
		again = again || len(s.stalled) > 0
	}
	r.mu.Unlock()
	for _, o := range losses {
		if o.reason == "" && r.awaitsAttempt(o.id) {
			continue
		}
		r.logger.Debug("an end of a tunnel is lost", "tunnel", o.id, "handler", o.handler, "reason", o.reason)
		r.node.Enqueue(ops.LoseTunnelEnd, o.encode(), func(err *event.Error) {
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
func (r *relay) awaitsAttempt(id event.Position) bool {
	v := r.node.View()
	defer v.Close()
	taken, err := rowsOf(v).delivery(id)
	if taken == nil || err != nil {
		return true
	}
	pending, err := router.Taken(taken).Pending(v)
	return pending || err != nil
}
