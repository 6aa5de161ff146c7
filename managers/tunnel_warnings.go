package managers

import (
	"log/slog"
	"sync/atomic"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

// A retry of a kept tunnel continues from the last mark. This file warns about handlers that lose or repeat work then.
// A handler whose replies are compared needs only checkEffects and warnOfLateReplies.

// tunnelWatch is the state of these warnings for one attempt.
type tunnelWatch struct {
	run      *run
	counted  atomic.Bool  // effects has been set
	effects  atomic.Int64 // the number of effects that EffectsFrom held at the last check
	received atomic.Bool  // a Receive loop has ended
	informed atomic.Bool  // the handler has called Commit or Resumed

	committed   atomic.Uint64 // the last message that was marked as read at the previous commit
	readSeveral atomic.Bool   // a commit has covered more than one new message
}

// reporter logs each warning once for the subscription, because its cause is in the handler's code.
func (s *served) reporter() warnings.Reporter {
	return warnings.Reporter{Logger: s.run.cfg.Logger, Silence: s.run.cfg.Silence}.Once(s.run.cfg.Subscription.Name)
}

func (s *served) warn(w warnings.Warning, message string) {
	s.reporter().Warn(w, message, s.run.fields(s.delivery)...)
}

// logError is warn at the error level, because older TypeScript SDKs show only a host's errors.
func (s *served) logError(w warnings.Warning, message string) {
	reporter := s.reporter()
	reporter.Level = slog.LevelError
	reporter.Warn(w, message, s.run.fields(s.delivery)...)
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

// checkMark is called before the handler sets a mark.
func (s *served) checkMark() {
	s.checkEffects()
	if s.end.Skipping() {
		s.warn(warnings.TunnelRepeatsReplies, "this retry saves its progress before it has repeated all replies of the earlier attempt, so the caller "+
			"may get some replies twice; call Commit after each message")
	}
}

// checkCommit is called before a commit of a handler in Go.
func (s *served) checkCommit() {
	s.checkSummary()
	s.checkMark()
	s.informed.Store(true)
}

// checkSummary warns about a handler that answers after its Receive loop, but saw only a part of the messages.
func (s *served) checkSummary() {
	if s.received.Load() && !s.end.Compares() && s.end.Resumed() && !s.informed.Load() {
		s.warn(warnings.TunnelPartialSummary, "the handler answers after its Receive loop, but this retry did not receive the messages that earlier attempts "+
			"had handled; to collect all messages, read them with Next")
	}
}

// checkConflict warns if a conditional write has failed after the handler sent replies, which may announce its success.
func (s *served) checkConflict(err error) {
	if event.CodeOf(err) == event.CodeCheckFailed && !s.end.Compares() && s.end.SentAfterMark() {
		s.logError(warnings.TunnelReplyBeforeCommit, "a commit was refused after the handler had replied; the caller keeps these replies, and a retry's first "+
			"replies are dropped even if they differ; commit before you send a reply that depends on the commit")
	}
}

func (s *served) warnOfLateReplies() {
	s.warn(warnings.TunnelReplyAfterCommit, "the handler replies after it has committed the message; a retry does not receive that message, so a "+
		"failure can lose the reply; pass the reply to the commit")
}

// checkEmptyCommit is called before a process worker's commit that has neither effects nor replies. With such a commit,
// an SDK covers the replies that have followed their message's commit.
func (s *served) checkEmptyCommit(read uint64) {
	if s.end.Compares() && read > 0 && read == s.end.Marked() && s.end.SentAfterMark() {
		s.warnOfLateReplies()
	}
}

// checkReadAhead is called after each commit. A handler that reads ahead first commits several messages as read, and
// later commits effects without a new message.
func (s *served) checkReadAhead(hasEffects bool) {
	if !s.end.Kept() || s.end.Compares() {
		return
	}
	read := s.end.Marked()
	switch before := s.committed.Swap(read); {
	case read > before+1:
		s.readSeveral.Store(true)
	case read == before && hasEffects && s.readSeveral.Load():
		s.logError(warnings.TunnelReadsAhead, "the handler seems to read ahead; a commit marks all received messages as handled, so a retry loses "+
			"the messages that wait in the handler's own queue; read the next message only after the commit")
	}
}
