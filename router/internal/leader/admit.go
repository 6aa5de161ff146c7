package leader

import (
	"bytes"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/reasons"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/token"
)

func (r *Leader) admits(op uint32) bool {
	return op == ops.Settle || op == ops.SendRequest || op == ops.ClaimRequest
}

// admit checks an operation on the leader before it enters the Raft log. An acknowledgement or failure report must
// belong to the event's current delivery. If the sender of a request waits for the response, some subscription must
// match the request.
func (r *Leader) admit(op uint32, body []byte) *event.Error {
	d := r.leading.Load()
	if d == nil {
		return event.Errorf(event.CodeUnavailable, "the leader begins; ask it again")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return event.Errorf(event.CodeNotLeader, "this node no longer leads")
	case !d.loaded.Load():
		return event.Errorf(event.CodeUnavailable, "the leader begins; ask it again")
	case op == ops.SendRequest:
		return d.admitRequest(body)
	case op == ops.ClaimRequest:
		return d.links.admitClaim(body)
	}
	s, err := routerop.DecodeSettle(body)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "settle: %v", err)
	}
	return d.admitSettle(&s)
}

// admitSettle checks a member's result for a delivery, such as an acknowledgement. It rejects the result if the event
// has been delivered again since. If the event is not stored as pending yet, admitSettle first proposes to store it.
func (d *dispatcher) admitSettle(s *routerop.Settle) *event.Error {
	t, err := token.ParseFor(s.Token, s.Position)
	if err != nil {
		return err
	}
	if !d.tokens.ofThisEpoch(Held{s.Position, s.Token}) {
		return token.Stale("the token of position %d is from before a restore, or of another cluster", s.Position)
	}
	q := d.subs.byGeneration[t.Generation]
	if q == nil || q.Config.Name != string(s.Name) {
		return nil // The state machine will reject the operation, unless it repeats an executed commit.
	}
	it := q.open[s.Position]
	switch {
	case it == nil && s.Position > q.position(d.subs.live):
		if t.Term < d.tokens.term && s.Position <= q.start {
			q.claim(s.Position, lease{})
			d.subs.enqueue(q)
			return event.Errorf(event.CodeUnavailable, "the leader has not come to position %d yet; ask it again", s.Position)
		}
		return event.Errorf(event.CodeInvalid, "position %d was never delivered to subscription %q", s.Position, q.Config.Name)
	case it == nil:
		return nil // The leader does not track the event as unfinished, so the state machine decides the result.
	case it.state == stateLeased && !it.lease.is(t):
		return token.Stale("position %d is with another member, or delivered once more", s.Position)
	case t.Term > d.tokens.term:
		return token.Stale("the token is of term %d, this is %d", t.Term, d.tokens.term)
	case it.state != stateLeased && it.blocked:
		return token.Stale("position %d waits for another of its key", s.Position)
	case it.state != stateLeased && s.Fails() && d.counted(it, t):
		return token.Stale("the lease of position %d is over: its attempt is counted, or it was given back", s.Position)
	}
	if s.Verb == routerop.VerbNak && bytes.HasPrefix(s.Reason, []byte(reasons.WorkerLost)) {
		it.crashed = true
	}
	switch it.state {
	case stateLeased:
		it.settling = true
		if s.Verb == routerop.VerbAck && it.lease.member != nil {
			it.lease.member.answered()
		}
	case stateFailing, stateWaiting:
	default:
		// No member holds the event any more. Reserve it briefly, so that it is not delivered again while this result
		// is being committed.
		d.holdBriefly(q, it, t)
	}
	if s.Position > q.proposed {
		d.cursors.advance(q)
	}
	return nil
}

// counted keeps a delivery that has ended from being counted as a failure twice. It returns true if the failure is
// already counted or being counted, or if the member gave the event back.
//
// If an earlier leader made the delivery, the attempt number in its token decides. If the token has no attempt number,
// any recorded failure is taken to be this failure. A new leader counts interrupted deliveries anyway.
func (d *dispatcher) counted(it *openEvent, t token.Token) bool {
	switch it.state {
	case stateReady, statePostponed, stateUncovered, stateSuspect:
		return t.Term == d.tokens.term || t.IsCounted(it.attempts) || t.Attempt == 0 && it.attempts > 0
	}
	return true
}

// admitRequest refuses a request if its caller waits for a response and no subscription would receive it.
func (d *dispatcher) admitRequest(body []byte) *event.Error {
	s, err := routerop.DecodeSend(body)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "send_request: %v", err)
	}
	if !s.Call {
		return nil
	}
	h, err := event.ScanHeader(s.Event)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "send_request: %v", err)
	}
	stream := s.Stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	for q := range d.subs.matcher.matching(&h, string(stream), d.node.Now()) {
		if !d.subs.justDeleted(q) {
			return nil
		}
	}
	if d.inbox.Behind() {
		return errBehind()
	}
	return event.Errorf(event.CodeNoResponder, "no subscription receives a request of type %s", h.Type)
}
