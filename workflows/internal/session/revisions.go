package session

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/managers"
)

// MovedTo implements run.RevisionGuard.
func (s *session) MovedTo() event.Epoch {
	if guard := s.lastGuard(); guard != nil {
		return guard.MovedTo()
	}
	return event.Epoch{}
}

// CheckRevisions implements run.RevisionGuard.
func (s *session) CheckRevisions(known *seen.Revisions, effects *managers.Effects) *event.Error {
	if guard := s.lastGuard(); guard != nil {
		return guard.CheckRevisions(known, effects)
	}
	return nil
}

func (s *session) lastGuard() run.RevisionGuard {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.guard
}
