package host

import (
	"time"

	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// offer lets the SDK play the turn with a step's result without waiting for it. It is the field early of a step.
type offer struct {
	Copy   uint64 `json:"copy"`
	Seq    uint64 `json:"seq"`
	Events int    `json:"events"`
	// Sent is the number of the copy's turns and looks so far. The offer ends with the next one.
	Sent  int   `json:"sent"`
	NowUs int64 `json:"nowUs"` // when the attempt began
}

// Offer implements foreign.Run.
func (r *heldRun) Offer(turn foreign.EarlyTurn) {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	r.offer = offer{}
	if k, ok := turn.Copy.(*codeCopy); ok {
		r.offer = offer{Copy: k.id, Seq: turn.Seq, Events: turn.Events, Sent: k.sent}
	}
}

// offerLocked returns the offer for a new attempt, or none.
func (r *heldRun) offerLocked(a *foreign.Attempt) offer {
	if r.offer.Seq != a.Seq {
		return offer{}
	}
	o := r.offer
	o.NowUs = a.Began.UnixMicro()
	return o
}

// playedEarlyLocked notes that the SDK plays the turn of a call's offer, with a time in microseconds.
func (c *conn) playedEarlyLocked(of *call, atUs int64) {
	k := c.copies[of.offer.Copy]
	switch {
	case k == nil:
	case k.sent != of.offer.Sent: // a turn or a look has crossed the result
		k.spoilLocked()
	default:
		k.sent++
		k.open++
		k.isAhead = true
		of.attempt.Early = foreign.EarlyTurn{Copy: k, Seq: of.offer.Seq, Events: of.offer.Events, At: time.UnixMicro(atUs).UTC()}
	}
}

// AcceptEarlyTurn implements foreign.Copy.
func (k *codeCopy) AcceptEarlyTurn() {
	k.c.mu.Lock()
	defer k.c.mu.Unlock()
	k.isAhead = false
}

// spoilLocked makes Receive fail, because the copy's code has seen a turn that the run does not have.
func (k *codeCopy) spoilLocked() {
	k.isSpoiled.Store(true)
	k.stuck = true
	wakeup.Send(k.ready)
}
