package leader

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/token"
	"github.com/edri-io/edri/router/internal/views"
)

// Answer reports the member's result for a request that is not stored in the journal. The result (settle) is an encoded
// edri.v1.Settle. For an acknowledgement, response is the encoded response event, or nil if the handler gave none.
func (m *Member) Answer(settle, response []byte) *event.Error {
	s, err := routerop.DecodeSettle(settle)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "settle: %v", err)
	}
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	a := d.unrecorded.heldBy(m, Held{s.Position, s.Token})
	switch {
	case a == nil:
		return token.Stale("the request is over, or another member was asked")
	case s.Verb == routerop.VerbNak:
		d.unrecorded.askAgain(a, string(s.Reason))
	case s.Verb == routerop.VerbPark:
		d.unrecorded.refuse(a, string(s.Reason))
	case s.Verb == routerop.VerbSkip && !m.cluster.IsZero(): // The linked cluster has no handler for the request.
		a.claims.Declined = append(a.claims.Declined, m.cluster)
		d.unrecorded.askAgain(a, "")
	case response == nil:
		d.unrecorded.refuse(a, "the handler gave no response")
	default:
		m.answered()
		d.unrecorded.end(a, response)
	}
	return nil
}

// end removes a request, and passes the response to its caller.
func (s *unrecordedRequests) end(a *unrecordedRequest, response []byte) {
	s.drop(a)
	a.done <- Response{Event: bytes.Clone(response), Deadline: a.deadline}
}

// drop removes a request from the leader's memory, without answering its caller.
func (s *unrecordedRequests) drop(a *unrecordedRequest) {
	if s.open[a.record.Position] != a {
		return
	}
	delete(s.open, a.record.Position)
	if a.member == nil {
		s.removeWaiting(a)
	}
}

// removeWaiting removes a request from the waiting list of its type.
func (s *unrecordedRequests) removeWaiting(a *unrecordedRequest) {
	s.waiting[a.typ] = slices.DeleteFunc(s.waiting[a.typ], func(other *unrecordedRequest) bool { return other == a })
	if len(s.waiting[a.typ]) == 0 {
		delete(s.waiting, a.typ)
	}
}

// refuse answers a request with a "given up" error response.
func (s *unrecordedRequests) refuse(a *unrecordedRequest, reason string) {
	q := a.member.queue
	e := problemOf(&a.header, views.AnswerID(q.ID, q.Generation, a.record.Position), q.Config.Name, fmt.Sprintf("attempt %d: %s", a.attempts, reason))
	s.end(a, event.AppendEvent(nil, &e))
}

// askAgain delivers a request to the next member, or puts it first in the waiting list. If reason is empty, the last
// attempt does not count.
func (s *unrecordedRequests) askAgain(a *unrecordedRequest, reason string) {
	if reason == "" {
		a.attempts--
	} else if a.attempts >= maxAsked {
		s.refuse(a, reason)
		return
	}
	a.member = nil
	if m, _ := s.answerer(a); m != nil {
		s.askMember(a, m)
		return
	}
	s.waiting[a.typ] = slices.Insert(s.waiting[a.typ], 0, a)
}

// askOthers passes the unrecorded requests of a leaving member to other members.
func (s *unrecordedRequests) askOthers(m *Member, graceful bool) {
	if len(m.answers) == 0 && m.cluster.IsZero() {
		return
	}
	reason := "its member is gone"
	if graceful {
		reason = ""
	}
	now := s.node.Now()
	for typ := range m.answers {
		s.until[typ] = now + int64(returnTime)
	}
	m.queue.expectedUntil = now + int64(returnTime)
	m.answers, m.cluster = nil, event.Epoch{} // This keeps askAgain from choosing the same member.
	for _, a := range s.open {
		if a.member == m {
			s.askAgain(a, reason)
		}
	}
}

// askMembers delivers the waiting in-memory requests to members that have capacity.
func (s *unrecordedRequests) askMembers() {
	for _, line := range s.waiting {
		for _, a := range slices.Clone(line) {
			m, _ := s.answerer(a)
			if m == nil && a.hasPassedLinks() {
				continue
			}
			if m == nil {
				break
			}
			s.removeWaiting(a)
			s.askMember(a, m)
		}
	}
}

// tickUnrecorded delivers in-memory requests again if their members have not answered in time. It fails the waiting
// requests for which no member has reconnected in time.
func (s *unrecordedRequests) tickUnrecorded(now int64) {
	for _, a := range s.open {
		if a.member != nil && a.until <= now {
			a.member.lose(s.heldOf(a))
			s.askAgain(a, "it was not answered in time")
		}
	}
	for typ, line := range s.waiting {
		_, there := s.answerer(line[0])
		if s.expects(typ, now) || there && !slices.ContainsFunc(line, (*unrecordedRequest).hasPassedLinks) {
			continue
		}
		for _, a := range slices.Clone(line) {
			if _, there := s.answerer(a); !there {
				s.drop(a)
				a.done <- Response{err: noAnswerer(typ)}
			}
		}
	}
	for typ, until := range s.until {
		if until <= now {
			delete(s.until, typ)
		}
	}
}
