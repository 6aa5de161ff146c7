package sessions

import (
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
)

// Use finds the session of a commit, and checks the commit's sequence numbers. If the commit is to be executed, Use
// returns the session. Otherwise it returns the stored result for a retry, or else the reason for refusing the commit.
func (t *Table) Use(m *codec.Commit, stamp int64) (s *Session, stored []byte, refusal *event.Error) {
	s = t.byID[m.Session]
	if s == nil {
		return nil, nil, event.Errorf(event.CodeSessionExpired, "session %d is not open", m.Session)
	}
	if !s.serves(m.Principal) {
		return nil, nil, event.Errorf(event.CodeSessionExpired, "session %d was opened by somebody else", m.Session)
	}
	s.used = stamp
	s.acknowledge(m.Acked)
	t.touch(s)
	if m.First != s.last+1 {
		stored, refusal = s.outOfSequence(m)
		return nil, stored, refusal
	}
	if m.AfterSuccess && !s.lastSucceeded() {
		return nil, nil, event.Errorf(event.CodeUnavailable, "sequence %d of session %d follows a commit that has failed, or whose result is no longer kept", m.First, s.id)
	}
	return s, nil, nil
}

// outOfSequence answers a commit that does not have the next sequence number of its client session. If the commit is a
// retry, the answer is the stored result. The commit is not executed, and uses up no sequence number.
func (s *Session) outOfSequence(m *codec.Commit) (stored []byte, _ *event.Error) {
	switch {
	case m.First > s.last:
		return nil, event.Errorf(event.CodeUnavailable, "sequence %d of session %d came before %d, which is expected next", m.First, s.id, s.last+1)
	case m.Sequence > s.last:
		return nil, event.Errorf(event.CodeInvalid, "sequences %d to %d of session %d overlap those executed, up to %d", m.First, m.Sequence, s.id, s.last)
	}
	r, ok := s.covering(m.Sequence)
	switch {
	case !ok:
		return nil, event.Errorf(event.CodeOutcomeUnknown, "sequence %d of session %d was executed; its result is no longer kept", m.Sequence, s.id)
	case r.first != m.First || r.sequence != m.Sequence:
		return nil, event.Errorf(event.CodeInvalid, "sequences %d to %d of session %d were executed as part of %d to %d", m.First, m.Sequence, s.id, r.first, r.sequence)
	}
	return r.bytes, nil
}
