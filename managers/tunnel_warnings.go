package managers

import "sync/atomic"

// A retry of a kept tunnel continues from the last mark. This file warns about handlers that lose or repeat work then.

// tunnelWatch is the state of these warnings for one attempt.
type tunnelWatch struct {
	warn     func(message string)
	counted  atomic.Bool  // effects has been set
	effects  atomic.Int64 // the number of effects that EffectsFrom held at the last check
	warned   atomic.Bool  // the warning about these effects was logged
	received atomic.Bool  // a Receive loop has ended
	informed atomic.Bool  // the handler has called Commit or Resumed, or the warning about its summary was logged
}

func (e *Effects) operations() int {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	return len(e.Checks) + len(e.Appends) + len(e.Keys) + len(e.Runs)
}

// checkEffects warns if the handler has added to EffectsFrom since the last check. Each attempt repeats the effects
// from before the first check, so they are safe.
func (s *served) checkEffects() {
	if !s.end.Kept() {
		return
	}
	n := int64(s.last.operations())
	grown := s.effects.Swap(n) < n
	if s.counted.Swap(true) && grown && !s.warned.Swap(true) {
		s.warn("a retry would lose the effects that the handler adds to EffectsFrom for a message, because it does not " +
			"receive that message again; pass these effects to Commit")
	}
}

// checkMark is called before the handler sets a mark.
func (s *served) checkMark() {
	s.checkEffects()
	if s.end.Skipping() {
		s.warn("this retry saves its progress before it has repeated all replies of the earlier attempt, so the caller " +
			"may get some replies twice; call Commit after each message")
	}
}

// checkSummary warns about a handler that answers after its Receive loop, but saw only a part of the messages.
func (s *served) checkSummary() {
	if s.received.Load() && s.end.Resumed() && !s.informed.Swap(true) {
		s.warn("the handler answers after its Receive loop, but this retry did not receive the messages that earlier attempts " +
			"had handled; to collect all messages, read them with Next")
	}
}
