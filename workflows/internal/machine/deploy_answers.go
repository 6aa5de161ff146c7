package machine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// The history has the answers in events of the kind KindChangesAnswered. A replay reads them first, because they
// change the meaning of earlier events:
//
//	same work    The call's earlier events count under its new name. The call is recorded again with its new input.
//	other work   The call's earlier events do not count. The code's call with that number is held (opHeld) until the
//	             input KindCallDropped says that the cluster has ended the old call. Results before that input
//	             belong to the old call.

// answers has a person's answers about the changed calls of a run.
type answers struct {
	bySeq map[uint64]callAnswer // never changes during a replay
	// held has the numbers of the calls that are other work, until the replay reaches their KindCallDropped.
	held map[uint64]bool
	// ended has the held calls whose KindCallDropped has come, and that still wait for a dropped child.
	ended []uint64
	// results has the results of the dropped children that have completed, in case the code starts them again.
	results map[ids.Hash]json.RawMessage
	// begunOnce has the hashes of the dropped at-most-once steps, which the code may call again.
	begunOnce map[ids.Hash]bool
	dropped   map[uint64]callID // by number
	// waitedSince has the position at which each dropped wait for an event began, by number.
	waitedSince map[uint64]event.Position
	end         func() // ends the run, if the code has ended while a call was held
	// due is true if a call that is the same work must be recorded again.
	due bool
}

// callAnswer has the revisions of the last answers of both kinds about one call.
type callAnswer struct {
	sameAt, otherAt event.Revision
	becomes         string // the call's name after sameAt
	kind            string // the kind of the call that was dropped at otherAt
}

// readAnswers reads a KindChangesAnswered event before a replay.
func (l *callLog) readAnswers(e *event.Recorded) error {
	var answered changes.Answered
	if err := json.Unmarshal(e.Data, &answered); err != nil {
		return fmt.Errorf("read history of run %s: revision %d: decode answers: %w", l.run.ID, e.Revision, err)
	}
	bySeq := l.answers.bySeq
	if bySeq == nil {
		bySeq = map[uint64]callAnswer{}
	}
	for _, call := range answered.Calls {
		a := bySeq[call.Seq]
		if call.Becomes != "" {
			a.sameAt, a.becomes = e.Revision, call.Becomes
		} else {
			a.otherAt, a.kind = e.Revision, call.Kind
		}
		bySeq[call.Seq] = a
	}
	l.answers = newAnswers(bySeq)
	return nil
}

// newAnswers returns the state with which a replay begins.
func newAnswers(bySeq map[uint64]callAnswer) answers {
	a := answers{
		bySeq: bySeq, held: map[uint64]bool{}, begunOnce: map[ids.Hash]bool{},
		dropped: map[uint64]callID{}, waitedSince: map[uint64]event.Position{}, results: map[ids.Hash]json.RawMessage{},
	}
	for seq, answer := range bySeq {
		if answer.otherAt != 0 {
			a.held[seq] = true
		}
	}
	return a
}

// answerID applies the answers to a call whose hash the replay has read. It reports false if the call was dropped.
func (l *callLog) answerID(seq uint64, id *callID, position event.Position) bool {
	switch a := l.answers.bySeq[seq]; {
	case id.at < a.otherAt:
		l.answers.dropped[seq] = *id
		switch a.kind {
		case changes.Child:
			l.ids.reserve(id.hash) // the canceled child may have undone the work that it did under its ids
		case changes.Event:
			l.answers.waitedSince[seq] = position
		case changes.Step, changes.Request:
			// The call may have taken effect. Its hash stays free, in case the code makes the same call later.
			l.recorded = append(l.recorded, *id)
		}
		return false
	case id.at < a.sameAt:
		id.name = ids.NameSum(a.becomes)
	}
	return true
}

// isSameWork reports whether a person has said that o is the call whose event has the given revision.
func (l *callLog) isSameWork(o *Op, at event.Revision) bool {
	if o == nil {
		return false
	}
	a := l.answers.bySeq[o.seq]
	return at != 0 && at < a.sameAt && o.name == a.becomes
}

// recordAsSame records a call's hash again with its new name and input. So the answer does not cover the next deploy.
func (l *callLog) recordAsSame(call askedCall) {
	delete(l.inputs.recorded, call.seq)
	if l.ops.open[call.seq] != nil {
		call.id.hash = l.ids.bySeq[call.seq].hash
		l.ids.set(call.seq, call.id)
		l.ids.unrecorded = append(l.ids.unrecorded, call.seq)
		l.answers.due = true
	}
}

// skipDropped removes the records of dropped calls from the records that the replay expects. It returns how many it
// removed.
func (l *callLog) skipDropped() int {
	a, all := &l.answers, l.replay.expected
	if len(a.held) == 0 {
		return 0
	}
	l.replay.expected = nil
	for _, r := range all {
		seq := identityOf(r.data).Seq
		switch {
		case r.kind == run.KindAttributesSet, r.revision >= a.bySeq[seq].otherAt:
			l.replay.expected = append(l.replay.expected, r)
		case r.kind == run.KindStepStarted:
			a.begunOnce[a.dropped[seq].hash] = true
		}
	}
	return len(all) - len(l.replay.expected)
}

// begunBefore reports whether an at-most-once step has begun under another number. It reports that only once, so
// that a person can still repeat the step.
func (l *callLog) begunBefore(o *Op) bool {
	hash := l.hashOf(o)
	begun := l.answers.begunOnce[hash]
	delete(l.answers.begunOnce, hash)
	return begun
}

// hold keeps an operation from starting while the cluster still has the dropped call with its number.
func (l *callLog) hold(o *Op) bool {
	held := l.answers.held[o.seq]
	if held {
		o.state = opHeld
	}
	return held
}

// holdEnd keeps the run from ending until the cluster has ended all dropped calls. The history may have later inputs.
func (l *callLog) holdEnd(end func()) bool {
	if len(l.answers.held) == 0 {
		return false
	}
	l.answers.end = end
	return true
}

// endIfReleased ends a run that holdEnd has held.
func (l *callLog) endIfReleased() {
	if end := l.answers.end; end != nil && len(l.answers.held) == 0 && l.outcome.halt == nil {
		l.answers.end = nil
		end()
	}
}

// applyToDropped handles an input that belongs to a dropped call, and reports whether it was such an input.
func (m *Machine) applyToDropped(in input) bool {
	if len(m.calls.answers.held) == 0 {
		return in.kind == run.KindCallDropped
	}
	seq := identityOf(in.data).Seq
	if in.kind == run.KindCallDropped {
		m.calls.answers.ended = append(m.calls.answers.ended, seq)
		m.releaseEnded(in.at)
		return true
	}
	if m.calls.answers.held[seq] && (in.kind == run.KindChildFailed || in.kind == run.KindChildCompleted) {
		decodeInput(m, in, m.noteDroppedChild)
	}
	return m.calls.answers.held[seq]
}

// noteDroppedChild lists the outcome of a dropped child, because no code can read it.
func (m *Machine) noteDroppedChild(c run.ChildEnded) {
	switch id, known := m.calls.answers.dropped[c.Seq]; {
	case c.Status == run.Failed || c.Status == run.TimedOut:
		m.unfinished.add(unfinished.ChildFailureUnread, "", 1)
	case c.Status == run.Completed && known:
		m.calls.ids.release(id.hash) // so that reuseResult finds the child
		m.calls.answers.results[id.hash] = c.Result
		m.calls.recorded = append(m.calls.recorded, id)
	}
}

// reuseResult ends a child with the result of an equal child that has completed after it was dropped.
func (l *callLog) reuseResult(o *Op) bool {
	if o.kind != opChild || len(l.answers.results) == 0 {
		return false
	}
	result, ok := l.answers.results[l.hashOf(o)]
	if ok {
		o.resolve(result, nil)
	}
	return ok
}

// waitStart returns the position after which a new wait searches for its event, or 0 for later events only. A wait that
// replaces or repeats a dropped wait must not miss the events in between.
func (l *callLog) waitStart(o *Op) (start event.Position) {
	for seq, since := range l.answers.waitedSince {
		if seq == o.seq || l.answers.dropped[seq].hash == l.hashOf(o) {
			start = min(cmp.Or(start, since), since)
		}
	}
	return start
}

// releaseEnded starts the held operations whose dropped calls have ended. It first waits for all dropped children,
// because a new child may need the id of any of them. The revision is 0 for a new input.
func (m *Machine) releaseEnded(at event.Revision) {
	a := &m.calls.answers
	for seq := range a.held {
		answer := a.bySeq[seq]
		if answer.kind == changes.Child && (at == 0 || answer.otherAt < at) && !slices.Contains(a.ended, seq) {
			return
		}
	}
	for _, seq := range slices.Sorted(slices.Values(a.ended)) {
		m.release(seq, at)
	}
	a.ended = nil
}

// belongsToDropped reports whether an input is about a dropped call.
func (l *callLog) belongsToDropped(in input) bool {
	return len(l.answers.held) > 0 && l.answers.held[identityOf(in.data).Seq]
}

// releaseAll is called at a reset, which ends all calls of the old run in the cluster.
func (m *Machine) releaseAll(at event.Revision) {
	m.calls.answers.ended = nil
	for _, seq := range slices.Sorted(maps.Keys(m.calls.answers.held)) {
		m.release(seq, at)
	}
}

// release starts a held operation, unless a later answer drops the call with its number again. The revision is 0 for a
// new input.
func (m *Machine) release(seq uint64, at event.Revision) {
	if !m.calls.answers.held[seq] || at != 0 && at < m.calls.answers.bySeq[seq].otherAt {
		return
	}
	delete(m.calls.answers.held, seq)
	o := m.ops.open[seq]
	if o == nil || o.state != opHeld {
		return
	}
	if o.data != nil {
		m.calls.identifyByDigest(o, o.data.digest, o.data.value)
	}
	if o.kind == opStep {
		o.startTotalTimeout()
		m.steps.begin(o)
		return
	}
	o.state = opAsked
	m.recorder.emitOpen(o, o.opened.kind, o.opened.data, o.opened.do)
}
