package managers

import (
	"io"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
)

// A retry of a kept tunnel does not receive the messages that a commit covers. So it repeats neither their replies nor
// their effects. This file refuses the calls that would lose such work, and gives the tunnel up, because a retry would
// end well without that work.

// lateReplyWait is how long a Send after a commit waits for the handler to ask for its next message. If the handler
// does, then another goroutine is sending, and its message is no reply.
const lateReplyWait = 5 * time.Second

// retryGuard is the state of these checks for one attempt.
type retryGuard struct {
	mu        sync.Mutex
	began     bool // the handler has asked for a message
	receiving bool // the handler waits for a message
	repeated  int  // the number of effects that EffectsFrom held before the first message; each attempt repeats them
	// asked is not nil after the commit of the last received message. It is closed when the handler asks for the next.
	asked   chan struct{}
	refusal error
}

// beginReceive is called when the handler asks for a message.
func (s *served) beginReceive() {
	g := &s.guard
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.began {
		g.began = true
		g.repeated = s.last.Len()
	}
	g.receiving = true
	if g.asked != nil {
		close(g.asked)
		g.asked = nil
	}
}

func (s *served) endReceive() {
	s.guard.mu.Lock()
	defer s.guard.mu.Unlock()
	s.guard.receiving = false
}

// guardedReader counts each read as a request for a message.
type guardedReader struct {
	*served
	data io.Reader
}

func (r guardedReader) Read(p []byte) (int, error) {
	r.beginReceive()
	defer r.endReceive()
	return r.data.Read(p)
}

// guardCommit calls commit, which marks the input up to a number, unless a retry would then lose effects.
func (s *served) guardCommit(number uint64, commit func() error) error {
	if !s.end.Kept() || number <= s.end.Marked() {
		return commit()
	}
	g := &s.guard
	g.mu.Lock()
	losesEffects := g.began && s.last.Len() > g.repeated
	g.mu.Unlock()
	if losesEffects {
		return g.refuse("the handler has added effects to EffectsFrom for a message, and a retry after this commit would lose them: pass them to Commit")
	}
	if err := commit(); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.receiving && g.asked == nil && number >= s.end.Received() {
		g.asked = make(chan struct{})
	}
	return nil
}

// checkReply refuses a message that the handler sends between the commit of a message and its request for the next.
func (g *retryGuard) checkReply() error {
	g.mu.Lock()
	asked := g.asked
	g.mu.Unlock()
	if asked == nil {
		return nil
	}
	select {
	case <-asked:
		return nil
	case <-time.After(lateReplyWait):
		return g.refuse("the handler replies after it has committed the message, and a retry could not repeat that reply: " +
			"send it before the commit, or pass it to the commit")
	}
}

func (g *retryGuard) refuse(message string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refusal = park(event.Errorf(event.CodeInvalid, "%s", message))
	return g.refusal
}

// refused returns the last refusal, which ends the tunnel even if the handler has ignored it.
func (g *retryGuard) refused() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.refusal
}
