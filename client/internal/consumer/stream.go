package consumer

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
)

type (
	memberFrame     = wire.Frame[edriv1.DeliverRequest]
	deliveriesFrame = wire.Frame[edriv1.DeliverResponse]
)

const subscriptionsDeliver nodes.TwoWay[memberFrame, deliveriesFrame] = rpcnames.SubscriptionsDeliverProcedure

const (
	// againPause is the wait before the member resends a handler's result that the cluster could not commit. It
	// doubles with each failure, up to longestPause.
	againPause   = 20 * time.Millisecond
	longestPause = time.Second
	// spareFrame limits the size of the buffer that an idle member keeps to reuse for its next frame.
	spareFrame = 256 << 10
)

// memberStream is one stream of the Deliver RPC, on which a member receives events and reports handler results.
type memberStream struct {
	member *member
	server *nodes.Server
	abort  context.CancelCauseFunc

	// Only the goroutine that sends on the stream uses these fields. That is the goroutine that called Consume.
	joined        bool
	again, leases *sending.Alarm // timers for resending handler results and for renewing leases

	// Only the method accept uses these fields until the stream has ended.
	parts    wire.Deliveries
	progress bool
	onJoin   func() // called when the first frame arrives; may be nil
}

// serve connects to the leader and joins the subscription. It runs until the stream breaks or the member leaves,
// and returns the reason.
func (m *member) serve() (progress bool, f nodes.Failure) {
	began := time.Now()
	n, epoch, err := m.cluster.Locate(m.life)
	if err != nil {
		return false, nodes.Failure{Server: n, Err: err, Answered: false}
	}
	if err := revisions.CheckEpoch(m.epoch, epoch); err != nil {
		m.moved = true
		return false, nodes.Failure{Server: n, Err: err, Answered: false}
	}
	copy(m.epoch[:], epoch)
	ctx, abort := context.WithCancelCause(m.life)
	wake := func() { wakeup.Send(m.wake) }
	s := &memberStream{member: m, server: n, abort: abort, again: sending.NewAlarm(wake), leases: sending.NewAlarm(wake)}
	defer s.again.Stop()
	defer s.leases.Stop()
	conn := subscriptionsDeliver.Open(ctx, n)
	conn.RequestHeader().Set(foreign.EffectKeysHeader, "true")
	conn.RequestHeader().Set(foreign.InstanceHeader, nodeconsumer.Instance(m.life))
	if s.onJoin = nodeconsumer.Joined(m.life); s.onJoin != nil {
		conn.RequestHeader().Set(foreign.JoinHeader, "true")
	}
	f = nodes.StreamFailure(n, duplex.Run(ctx, abort, conn, duplex.User{
		Take: s.take, Wake: m.wake, Idle: s.idle, Accept: s.accept, Reuse: spareFrame,
		Watch: nodes.SilenceWatch{Server: n, Interval: m.cluster.SilenceAfter, Owes: m.owed, Patience: &m.Patience}.Watch,
	}))
	if !m.left() {
		m.cluster.Failed(n, f.Err, f.Answered)
	}
	return s.progress || time.Since(began) > nodes.LongEnough, f
}

// take returns the next frame to send. The first frame joins the subscription, and later frames carry the member's
// pending messages.
func (s *memberStream) take(dst []byte) ([]byte, bool) {
	m := s.member
	if !s.joined {
		s.joined = true
		return m.join(dst), true
	}
	if s.again.Rang() {
		m.writeAgain()
	}
	if s.leases.Rang() || !s.leases.Armed {
		s.leases.Set(m.renew(time.Now()))
	}
	return duplex.IfAny(m.take(dst))
}

// idle is called when there is nothing to send. It reports whether the member has finished its shutdown, in which
// case the node ends the stream.
func (s *memberStream) idle() (done bool) {
	if s.member.left() {
		time.AfterFunc(sending.Farewell, func() { s.abort(nil) })
		return true
	}
	s.again.Set(s.member.pause())
	return false
}

func (s *memberStream) accept(frame []byte) error {
	if s.onJoin != nil {
		s.onJoin()
		s.onJoin = nil
	}
	if err := s.parts.Decode(frame); err != nil {
		return err
	}
	if len(s.parts.Results)+len(s.parts.Deliveries) > 0 { // a delivery may overtake the result of the previous one
		s.member.cluster.Wrote(s.server)
	}
	progress, bad := s.member.accept(&s.parts)
	s.progress = s.progress || progress
	if bad != nil {
		return bad
	}
	return nil
}

// pause returns how long to wait before resending the handler results that the cluster could not commit. It returns 0
// if there are no such results.
func (m *member) pause() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.again) == 0 {
		return 0
	}
	return m.setbacks.Pause()
}
