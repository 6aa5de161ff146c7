package foreign

import (
	"context"
	"sync"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// Starts counts the at-most-once steps whose start may be recorded, but which their SDK has not been sent.
// If the host ended at that moment, the next host would have to fail a step that never ran.
// The zero Starts is ready to use.
type Starts struct {
	mu   sync.Mutex
	open int
	// finished is nil until Finish is called. It gets a token when no start is open any more.
	finished  chan struct{}
	finishing chan struct{} // closed by Finish; nil until it is needed
}

// Begin counts a start before it is recorded. It returns nil after Finish: then the start must not be recorded.
func (s *Starts) Begin() (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.finished != nil {
		return nil
	}
	s.open++
	return sync.OnceFunc(s.end)
}

// Join counts a step on its way to the SDK. Call it before the end of the Begin that has recorded its start.
func (s *Starts) Join() (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open++
	return sync.OnceFunc(s.end)
}

func (s *Starts) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open--
	s.notifyLocked()
}

func (s *Starts) notifyLocked() {
	if s.open == 0 {
		wakeup.Send(s.finished)
	}
}

// Finishing returns a channel that is closed when Finish is called.
func (s *Starts) Finishing() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finishingLocked()
}

func (s *Starts) finishingLocked() chan struct{} {
	if s.finishing == nil {
		s.finishing = make(chan struct{})
	}
	return s.finishing
}

// Finish refuses further starts, and waits until the open ones have ended, or until ctx ends. Call it once.
func (s *Starts) Finish(ctx context.Context) {
	s.mu.Lock()
	s.finished = make(chan struct{}, 1)
	close(s.finishingLocked())
	s.notifyLocked()
	s.mu.Unlock()
	select {
	case <-s.finished:
	case <-ctx.Done():
	}
}
