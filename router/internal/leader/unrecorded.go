package leader

import (
	"bytes"
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/token"
)

const (
	// maxWaiting is how many in-memory (unrecorded) requests of one type may wait for a member.
	maxWaiting = 1000
	// maxAsked limits the attempts for an in-memory (unrecorded) request, because it may crash each member that gets
	// it.
	maxAsked = 3
	// returnTime is how long requests wait for a member to reconnect, after it has left or the leader has changed.
	returnTime = 5 * time.Second
)

// unrecordedRequest is a request that is not stored in the journal. It exists only in the leader's memory. If the
// leader fails, the caller sends the request again. Its states are:
//
//	        a member has a credit          its response
//	waiting ─────────────────────▶ asked ─────────────────▶ over
//	   ▲                             │       third failure ──┘
//	   └─────────────────────────────┘
//	      it failed, or is gone
//
// The dispatcher's mu guards the fields that change.
type unrecordedRequest struct {
	record   log.Record // Its position is not in the journal; it is at least event.FirstUnrecorded.
	header   event.Header
	typ      string
	deadline int64
	done     chan Response // buffered for one response

	member   *Member // nil while the request waits for a member
	lease    uint32
	until    int64 // when the lease expires, and another member is asked
	attempts int
	claims   rows.Claims // the linked clusters that declined the request; claims.holder is unused
}

// Response is the result of a request that is not stored in the journal.
type Response struct {
	Event []byte // nil if no response arrived before the deadline
	// Deadline is when the request expires, in nanoseconds since 1970 on the cluster's clock.
	Deadline int64

	err error
}

// unrecordedRequests holds the unanswered requests that exist only in the leader's memory, and not in the journal.
type unrecordedRequests struct {
	node   Node
	inbox  *inbox.Inbox
	subs   *subscriptions
	links  *forwarding
	tokens *tokens
	ids    *effectIDs

	last    event.Position // the last synthetic position that was assigned
	open    map[event.Position]*unrecordedRequest
	waiting map[string][]*unrecordedRequest // the requests without a member, by type, oldest first
	// These fields say how long requests wait for a member to reconnect. The map has a deadline for each request type
	// whose member has left. The second field is a deadline for all types, which is set after a leader change.
	until map[string]int64
	all   int64
}

// begin initializes s on a new leader, and gives the members time to reconnect.
func (s *unrecordedRequests) begin(now int64) {
	// These requests are not in the journal, so their positions are made up. Start from the clock, so that no leader
	// reuses a position.
	s.last = event.FirstUnrecorded + event.Position(now/int64(time.Microsecond))
	s.open, s.waiting, s.until = map[event.Position]*unrecordedRequest{}, map[string][]*unrecordedRequest{}, map[string]int64{}
	s.all = now + int64(returnTime)
}

// close tells the waiting callers that this node is no longer the leader.
func (s *unrecordedRequests) close() {
	for _, a := range s.open {
		a.done <- Response{err: event.Errorf(event.CodeUnavailable, "the leader has changed before the request was answered; ask again")}
	}
	s.open = nil
}

// Ask delivers a request to a member without storing it in the journal, and waits for the response. It takes the
// sender's principal and an encoded edri.v1.SendRequest. Errors are *event.Error.
func (r *Leader) Ask(ctx context.Context, principal string, request []byte) (Response, error) {
	o, err := routerop.DecodeSend(request)
	if err != nil {
		return Response{}, event.Errorf(event.CodeInvalid, "request: %v", err)
	}
	if err := r.checkSend(o); err != nil {
		return Response{}, err
	}
	if o.Gather != 1 {
		return Response{}, event.Errorf(event.CodeInvalid, "a request that is not recorded has one response, and %d are awaited", o.Gather)
	}
	// A request that is not stored cannot have an idempotency key. Requests from linked clusters are exempt, because
	// the sending cluster may store requests of this type.
	if o.Once != nil && !o.Once.Forwarded {
		return Response{}, event.Errorf(event.CodeInvalid, "a request that is not recorded has no idempotency key: nothing says later that it was made")
	}
	d, err := r.leader()
	if err != nil {
		return Response{}, err
	}
	a, err := d.unrecorded.ask(principal, &o)
	d.mu.Unlock()
	if err != nil {
		return Response{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(o.Timeout))
	defer cancel()
	select {
	case response := <-a.done:
		return response, response.err
	case <-ctx.Done():
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.unrecorded.open[a.record.Position] == a && a.member != nil {
			a.member.lose(d.unrecorded.heldOf(a)) // Tell the handler that it can stop.
		}
		d.unrecorded.drop(a)
		return Response{Deadline: a.deadline}, nil
	}
}

// ask delivers an in-memory request to a member. If no member is free, it queues the request.
func (s *unrecordedRequests) ask(principal string, o *routerop.Send) (*unrecordedRequest, error) {
	encoded := bytes.Clone(o.Event)
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "request: %v", err)
	}
	stream := string(o.Stream)
	if stream == "" {
		stream = string(h.DefaultStream())
	}
	now := s.node.Now()
	a := &unrecordedRequest{
		record: log.Record{Stamp: now, Stream: stream, Event: encoded, Actor: principal, Origin: o.Origin},
		header: h, typ: string(h.Type), deadline: now + o.Timeout, done: make(chan Response, 1),
	}
	m, there := s.answerer(a)
	switch {
	case !there && s.inbox.Behind():
		return nil, errBehind()
	case !there && !s.expects(a.typ, now):
		return nil, noAnswerer(a.typ)
	case m == nil && len(s.waiting[a.typ]) >= maxWaiting:
		return nil, event.Errorf(event.CodeOverloaded, "%d requests of type %s wait for a member that is free, and no more may", maxWaiting, a.typ)
	}
	s.last++
	a.record.Position = s.last
	s.open[a.record.Position] = a
	if m == nil {
		s.waiting[a.typ] = append(s.waiting[a.typ], a)
		return a, nil
	}
	s.askMember(a, m)
	return a, nil
}

func noAnswerer(typ string) *event.Error {
	return event.Errorf(event.CodeNoResponder, "no member of a subscription answers requests of type %s", typ)
}

// expects reports whether the leader is still waiting for a member that answers this request type to reconnect.
func (s *unrecordedRequests) expects(typ string, now int64) bool {
	return now < max(s.all, s.until[typ])
}

// answerer returns the next member that can take the request now, or nil. The second result is true if some member
// answers the request's type, even if that member is busy. Links are used only if no local member answers the type.
func (s *unrecordedRequests) answerer(a *unrecordedRequest) (m *Member, there bool) {
	linked := false
	for q := range s.subs.matcher.matching(&a.header, a.record.Stream, a.record.Stamp) {
		linked = linked || q.Linked
		if q.Paused || q.Linked {
			continue
		}
		for range q.members {
			q.turn++
			m := q.members[q.turn%len(q.members)]
			if !m.answers[a.typ] {
				continue
			}
			there = true
			if m.credits > 0 {
				return m, true
			}
		}
	}
	if linked && !there {
		return s.links.carrierOf(a)
	}
	return nil, there
}

// hasPassedLinks reports whether the request came over a link or was declined by one. Some links then cannot take it,
// although they take other requests of its type.
func (a *unrecordedRequest) hasPassedLinks() bool {
	return a.record.Origin != "" || len(a.claims.Declined) > 0
}

// askMember delivers an in-memory (unrecorded) request to a member. It counts against the number of deliveries that the
// member accepts.
func (s *unrecordedRequests) askMember(a *unrecordedRequest, m *Member) {
	q := m.queue
	s.tokens.leases++
	m.credits--
	q.credits--
	a.member, a.lease, a.attempts = m, s.tokens.leases, a.attempts+1
	wait := int64(q.Config.AckWait)
	a.until = s.node.Now() + wait
	out := &Delivery{
		Record: &a.record, Attempt: a.attempts, Generation: q.Generation, Lease: wait, RequestDeadline: a.deadline,
		Token: s.heldOf(a).Token, Last: a.attempts == maxAsked,
	}
	s.ids.identifyUnrecorded(m, out)
	m.deliver(out)
}

// heldOf returns the position and token by which the member refers to a request.
func (s *unrecordedRequests) heldOf(a *unrecordedRequest) Held {
	t := token.Token{Generation: a.member.queue.Generation, Attempt: a.attempts, Position: a.record.Position, Term: s.tokens.term, Lease: a.lease}
	return Held{a.record.Position, s.tokens.encodeToken(t)}
}

// heldBy looks up the request of a delivery. It returns nil unless the member still holds the request under the same
// delivery token.
func (s *unrecordedRequests) heldBy(m *Member, h Held) *unrecordedRequest {
	a := s.open[h.Position]
	if a == nil || a.member != m {
		return nil
	}
	if t, err := token.ParseFor(h.Token, h.Position); err != nil || t.Lease != a.lease {
		return nil
	}
	return a
}
