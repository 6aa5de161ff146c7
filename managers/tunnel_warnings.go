package managers

import (
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/warnings"
)

// A retry of a kept tunnel continues from the last mark. This file warns about handlers that lose work then.

// tunnelWatch is the state of these warnings for one attempt.
type tunnelWatch struct {
	run     *run
	counted atomic.Bool  // effects has been set
	effects atomic.Int64 // the number of effects that EffectsFrom held at the last check
}

// warn logs each warning once for the subscription, because its cause is in the handler's code.
func (s *served) warn(w warnings.Warning, message string) {
	reporter := warnings.Reporter{Logger: s.run.cfg.Logger, Silence: s.run.cfg.Silence}
	reporter.Once(s.run.cfg.Subscription.Name).Warn(w, message, s.run.fields(s.delivery)...)
}

// checkEffects warns if the handler has added to EffectsFrom since the last check. Each attempt repeats the effects
// from before the first check, so they are safe.
func (s *served) checkEffects() {
	if !s.end.Kept() {
		return
	}
	n := int64(s.last.Len())
	grown := s.effects.Swap(n) < n
	if s.counted.Swap(true) && grown {
		s.warn(warnings.TunnelLosesEffects, "a retry would lose the effects that the handler adds to EffectsFrom for a message, because it does not "+
			"receive that message again; pass these effects to Commit")
	}
}

func (s *served) warnOfLateReplies() {
	s.warn(warnings.TunnelReplyAfterCommit, "the handler replies after it has committed the message; a retry does not receive that message, so a "+
		"failure can lose the reply; pass the reply to the commit")
}

// checkEmptyCommit is called before a process worker's commit that has neither effects nor replies. With such a commit,
// an SDK covers the replies that have followed their message's commit.
func (s *served) checkEmptyCommit(read uint64) {
	if read > 0 && read == s.end.Marked() && s.end.SentAfterMark() {
		s.warnOfLateReplies()
	}
}
