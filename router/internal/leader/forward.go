package leader

import (
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/token"
	"github.com/edri-io/edri/router/internal/views"
)

// Each member of a link's subscription forwards requests to one cluster. The leader's choice of a member depends on the
// clusters that the request has already visited, and on the clusters that have reserved or declined it. While no member
// is eligible, the leader postpones the request, so that later requests can proceed. This does not count as an attempt.

// postponeTime is how long the leader postpones a request that no member may take. The wait ends early if the request's
// state changes.
const postponeTime = time.Second

// postponed lists the subscriptions that have postponed a request.
type postponed struct {
	queues []*queue
	until  int64 // the cluster time at which the request is tried again
}

// ClustersOf returns the cluster of each member of a link's subscription. Only the leader knows them.
func (r *Leader) ClustersOf(subscription string) (clusters []event.Epoch, _ error) {
	d, err := r.leader()
	if err != nil {
		return nil, err
	}
	defer d.mu.Unlock()
	if q := d.subs.queues[subscription]; q != nil {
		for _, m := range q.members {
			if !m.cluster.IsZero() {
				clusters = append(clusters, m.cluster)
			}
		}
	}
	return clusters, nil
}

// mayGo reports whether a request may be forwarded to the linked cluster that the member serves.
func mayGo(rec *log.Record, c *rows.Claims, m *Member) bool {
	return !m.cluster.IsZero() && c.Allows(m.cluster) && m.streams.Has(rec.Stream) &&
		!origin.Passed(rec.Origin, m.cluster) && origin.Links(rec.Origin) < origin.MaxLinks
}

// nextCarrier returns the next member of a link's subscription that may forward the request and has capacity, or nil.
// The second result is true if some member may forward the request, even if that member is busy now.
// A cluster that has stopped answering is the last choice.
func (q *queue) nextCarrier(rec *log.Record, c *rows.Claims, now int64) (m *Member, there bool) {
	var avoided *Member
	for range q.members {
		q.turn++
		m := q.members[q.turn%len(q.members)]
		if !mayGo(rec, c, m) {
			continue
		}
		there = true
		switch {
		case m.credits <= 0:
		case q.unresponsive.avoids(m.cluster, now):
			avoided = m
		default:
			if c.Holder.IsZero() {
				q.asked(m.cluster, now)
			}
			return m, true
		}
	}
	q.turn++ // If all clusters are slow, they take turns.
	return avoided, there
}

// hasCarrier reports whether any member of a link's subscription may forward the request to its cluster.
func (q *queue) hasCarrier(rec *log.Record, c *rows.Claims) bool {
	return slices.ContainsFunc(q.members, func(m *Member) bool { return mayGo(rec, c, m) })
}

// handles reports whether the subscription counts as this cluster's own handler for a request type. For that, its
// filter must name the type exactly.
func (q *queue) handles(typ []byte) bool {
	return !q.Linked && slices.Contains(forward.Types(&q.Config.Filter), string(typ))
}

// The type forwarding decides whether a request stays in this cluster, goes over a link, or waits.
type forwarding struct {
	node  Node
	inbox *inbox.Inbox
	subs  *subscriptions

	postponed map[event.Position]postponed // the postponed requests
}

// staysLocal reports whether this cluster has a handler for a request that no other cluster has claimed.
func (f *forwarding) staysLocal(rec *log.Record, h *event.Header, c *rows.Claims) bool {
	if !c.Holder.IsZero() {
		return false
	}
	for q := range f.subs.matcher.matching(h, rec.Stream, rec.Stamp) {
		if q.handles(h.Type) {
			return true
		}
	}
	return false
}

// hadLocalHandler reports whether a request stays in this cluster although its handler's subscription is deleted or
// changed. That handler may have begun it, and it would get another effect id elsewhere.
func hadLocalHandler(v *core.View, rec *log.Record, h *event.Header, r *views.Request) (bool, error) {
	if !r.Claims.Holder.IsZero() || r.Attempts != nil && r.Attempts.SharesID {
		return false, nil
	}
	return rows.AnyFormer(v, rec.Position, func(f rows.Former) (bool, error) {
		var s views.Subscription
		if err := s.Configure("former", f.Config, f.Meaning); err != nil {
			return false, err
		}
		return slices.Contains(forward.Types(&s.Config.Filter), string(h.Type)) && views.Matches(&s, h, rec.Stream, rec.Stamp, new(filter.Cache)), nil
	})
}

// carrier chooses the member of a link's subscription that forwards a request. If there is none, it skips or postpones
// the request, and returns nil.
func (d *dispatcher) carrier(v *core.View, q *queue, it *openEvent, rec *log.Record, h *event.Header, r *views.Request) *Member {
	if r.Deadline == 0 || d.links.staysLocal(rec, h, &r.Claims) { // without a deadline, nobody waits for a response
		d.skip(q, it)
		return nil
	}
	if d.links.waitsForLocal(v, rec, h, r) {
		d.links.postpone(q, it, postponeTime)
		return nil
	}
	m, there := q.nextCarrier(rec, &r.Claims, d.node.Now())
	switch {
	case m != nil:
	case there:
		d.links.postpone(q, it, 0)
	default:
		d.links.postpone(q, it, postponeTime)
		if r.Claims.Holder.IsZero() && !d.links.mayBeAnswered(rec, h, &r.Claims) {
			d.links.answerNoResponder(rec.Position, h)
		}
	}
	return m
}

// mayBeAnswered reports whether any subscription may still answer a request that no linked cluster has claimed.
func (f *forwarding) mayBeAnswered(rec *log.Record, h *event.Header, c *rows.Claims) bool {
	for q := range f.subs.matcher.matching(h, rec.Stream, rec.Stamp) {
		switch {
		case !q.Linked && rec.Origin != "":
			// This local subscription may have committed effects without a response. So no other cluster may get the
			// request.
			return true
		case q.open[rec.Position] == nil && rec.Position <= q.position(f.subs.live):
		case !q.Linked || len(q.members) == 0 || q.hasCarrier(rec, c):
			return true
		}
	}
	return f.inbox.Behind()
}

// answerNoResponder proposes the response to a request that no cluster has a handler for. If the proposal is lost,
// the leader proposes it again when it next tries the request.
func (f *forwarding) answerNoResponder(p event.Position, h *event.Header) {
	data := []byte(`{"type":"` + event.ProblemNoResponder + `","title":"the request has no responder","status":503,"detail":`)
	data = append(event.AppendQuoted(data, "no linked cluster receives a request of type "+string(h.Type)), '}')
	e := views.ResponseTo(h, views.AnswerID(0, 0, p), forward.NoResponderType, data)
	f.node.Enqueue(ops.Answer, routerop.EncodeAnswer(p, 0, event.AppendEvent(nil, &e)), func(*event.Error) {})
}

// postpone postpones the delivery of a request for at most the given time.
func (f *forwarding) postpone(q *queue, it *openEvent, wait time.Duration) {
	q.put(it, statePostponed)
	if q.isolated == it.position {
		q.isolated = 0
	}
	until := f.node.Now() + int64(wait)
	a, ok := f.postponed[it.position]
	if ok {
		until = min(until, a.until)
	}
	f.postponed[it.position] = postponed{append(a.queues, q), until}
}

// retryPostponed makes a request ready for delivery again in all subscriptions that have postponed it.
func (f *forwarding) retryPostponed(p event.Position) {
	if len(f.postponed) == 0 {
		return
	}
	for _, q := range f.postponed[p].queues {
		if it := q.open[p]; it != nil && it.state == statePostponed {
			f.subs.ready(q, it)
		}
	}
	delete(f.postponed, p)
}

// tickPostponed makes postponed requests ready again when their delay has passed.
func (f *forwarding) tickPostponed(now int64) {
	for p, a := range f.postponed {
		if a.until <= now {
			f.retryPostponed(p)
		}
	}
}

// linksAreDone reports whether it is pointless to wait for a response from a linked cluster. It takes the id of the
// subscription in which the request became a dead letter.
func (f *forwarding) linksAreDone(id uint64, rec *log.Record, h *event.Header, c *rows.Claims) bool {
	if c.Holder.IsZero() {
		return f.staysLocal(rec, h, c)
	}
	for q := range f.subs.matcher.matching(h, rec.Stream, rec.Stamp) {
		if q.ID == id {
			return q.Linked
		}
	}
	return false
}

// admitClaim checks a linked cluster's claim to be the only handler of a request. It rejects the claim if the request
// is not pending in the link's subscription, or if a local handler has got the request meanwhile.
func (f *forwarding) admitClaim(body []byte) *event.Error {
	o, err := routerop.DecodeClaim(body)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "claim_request: %v", err)
	}
	q := f.subs.queues[string(o.Name)]
	switch {
	case f.inbox.Behind():
		return errBehind()
	case q == nil:
		return views.NoSubscription(string(o.Name))
	case !q.Linked:
		return event.Errorf(event.CodeInvalid, "subscription %q does not belong to a link; only links claim requests", o.Name)
	case q.open[o.Request] == nil && o.Request > q.position(f.subs.live) && o.Request <= q.start:
		q.claim(o.Request, lease{})
		f.subs.enqueue(q)
		return event.Errorf(event.CodeUnavailable, "the leader has not come to position %d yet; ask it again", o.Request)
	case q.open[o.Request] == nil:
		return token.Stale("position %d is not pending in subscription %q", o.Request, o.Name)
	case o.Decline:
		return nil
	}
	switch home, err := f.staysLocalAt(o.Request); {
	case err != nil:
		return event.AsError(err)
	case home:
		return event.Errorf(event.CodeExists, "request %d has a handler in its own cluster", o.Request)
	}
	return nil
}

func (f *forwarding) staysLocalAt(p event.Position) (bool, error) {
	v := f.node.View()
	defer v.Close()
	r, _, err := views.RequestOf(v, p)
	if err != nil {
		return false, err
	}
	rec, err := v.Journal().Get(p)
	if err != nil {
		return false, err
	}
	h, err := event.ScanHeader(rec.Event)
	if err != nil {
		return false, err
	}
	if f.staysLocal(&rec, &h, &r.Claims) || f.waitsForLocal(v, &rec, &h, &r) {
		return true, nil
	}
	return hadLocalHandler(v, &rec, &h, &r)
}

// carrierOf returns the next member of a link that can forward an in-memory (unrecorded) request, or nil. The second
// result is true if such a member is available now or may be later.
func (f *forwarding) carrierOf(a *unrecordedRequest) (m *Member, there bool) {
	for q := range f.subs.matcher.matching(&a.header, a.record.Stream, a.record.Stamp) {
		if !q.Linked || q.Paused {
			continue
		}
		m, later := q.nextCarrier(&a.record, &a.claims, f.node.Now())
		if m != nil {
			return m, true
		}
		there = there || later || len(q.members) == 0 && f.node.Now() < q.expectedUntil
	}
	return nil, there
}
