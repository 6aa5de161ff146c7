package consumer

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// If another writer changes a decider's stream before a handler's commit, the member keeps the lease, and calls the
// handler again. The cluster counts no attempt, because it gets no negative acknowledgement.

// repeatAfterConflictLocked schedules another call of the handler if a decider's conflict has refused its effects. It
// returns false if the refusal fails the attempt.
func (m *member) repeatAfterConflictLocked(d *delivery, refusal *event.Error) bool {
	isTunnel := d.Extensions[event.AttrKind].String() == event.KindTunnel
	if d.gone || d.refused || isTunnel || !isDecidersConflict(d.effects, refusal) {
		return false
	}
	pause := timing.AfterConflict(time.Since(d.firstBegan), m.consumer.Timeout)
	if pause == 0 {
		return false
	}
	m.doneLocked(d)
	m.startLocked(&delivery{Delivery: d.Delivery, token: d.token, lease: d.lease, renewed: d.renewed, firstBegan: d.firstBegan, pause: pause})
	return true
}

// isDecidersConflict reports whether the first refused effect is an event of a decider, whose stream has changed.
func isDecidersConflict(effects []byte, refusal *event.Error) bool {
	if len(refusal.Violations) == 0 || refusal.Violations[0].Err.Code != event.CodeRevisionConflict {
		return false
	}
	var commit edriv1.Commit
	index := refusal.Violations[0].Op - 1 // the settlement comes before the effects
	if proto.Unmarshal(effects, &commit) != nil || index < 0 || index >= len(commit.GetOps()) {
		return false
	}
	_, isDecided := commit.GetOps()[index].GetAppend().GetEvent().GetAttributes()[event.AttrDecided]
	return isDecided
}

// awaitRepeat waits for the pause after a conflict. It returns false if the lease is lost or the member stops.
func (m *member) awaitRepeat(d *delivery) bool {
	ctx, cancel := context.WithCancel(&d.ctx)
	defer cancel()
	defer context.AfterFunc(m.asked, cancel)()
	return timing.Sleep(ctx, d.pause) == nil
}
