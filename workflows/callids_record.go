package workflows

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// recordIDsAfter is how long a step may run while the hash of its effect id is not in the history. The
// worker then makes a commit just to record the hash.
const recordIDsAfter = time.Second

// maxCallBytes limits the words about calls in one event. It leaves room for the counts of signals. The hashes of
// ids.MaxRecordedCalls calls always fit.
const maxCallBytes = 72_000

// idRecording tracks when the worker must write the hashes of a run's new effect ids to the history.
type idRecording struct {
	begun uint64      // steps up to this number may have started on this worker
	timer *time.Timer // fires after recordIDsAfter; nil if no step has an unrecorded hash
	due   bool        // the hashes must be committed now, even if there is nothing else to commit
}

// recordIDs adds the hashes of new effect ids to the run's next commit. It attaches the hashes to the last input,
// because a retry of the run keeps that event.
//
// A worker with host.alwaysReplays records the hashes at once, so that its replays also compare the inputs of the
// first steps.
func (r *live) recordIDs(a *Advance) {
	m := r.m
	place := carrierOf(a.Records)
	if place < 0 && !r.recording.due && !m.answers.due && !r.h.alwaysReplays && !(r.draining && len(r.tasks) > 0) {
		return
	}
	r.recording.stop()
	m.answers.due = false
	calls := m.takeUnrecorded(r.recording.begun)
	if m.rules() >= replayrules.Defaults07 && slices.ContainsFunc(a.Records, isCancel) {
		calls = r.recordBegunFirst(a, calls)
		place = carrierOf(a.Records)
	}
	for i, words := range m.formatCalls(calls) {
		if place < 0 || i > 0 {
			place = max(place, 0)
			a.Records = slices.Insert(a.Records, place, idsRecord(r.h.clock.Now()))
		}
		a.Records[place].addWords(words)
	}
	if place >= 0 && m.announcesCounts() {
		carrier := &a.Records[place]
		carrier.CallIDs = strings.TrimSpace(ids.CountsUndecoded + " " + carrier.CallIDs)
	}
}

func isCancel(r Record) bool { return r.Kind == KindCancelRequested && r.Reject == nil }

func idsRecord(now time.Time) Record {
	return Record{Kind: KindIDsRecorded, Time: now, Data: []byte("{}")}
}

// recordBegunFirst records the calls that may have begun at the start of a commit, and returns the other calls. A cancel
// must not carry their hashes, because the retry of a parent discards the cancel and repeats these calls.
func (r *live) recordBegunFirst(a *Advance, calls []ids.RecordedCall) (later []ids.RecordedCall) {
	var begun []ids.RecordedCall
	for _, call := range calls {
		if call.Seq <= r.recording.begun {
			begun = append(begun, call)
		} else {
			later = append(later, call)
		}
	}
	for _, words := range r.m.formatCalls(begun) {
		a.Records = slices.Insert(a.Records, 0, idsRecord(r.h.clock.Now()))
		a.Records[0].addWords(words)
	}
	return later
}

// formatCalls returns the words that record calls, in parts that each fit one event.
//
// From replayrules.Defaults07 on, it also spells out the name of each open step once, because a person's answer about a
// dropped step needs that name.
func (m *machine) formatCalls(calls []ids.RecordedCall) (parts []string) {
	for some := range slices.Chunk(calls, ids.MaxRecordedCalls) {
		parts = append(parts, ids.FormatCalls(some))
	}
	for _, call := range calls {
		o := m.ops[call.Seq]
		if o == nil || o.kind != opStep || m.rules() < replayrules.Defaults07 || !m.ids.spell(o.name) {
			continue
		}
		word := ids.NameWord(o.name)
		if last := &parts[len(parts)-1]; len(*last)+len(word) < maxCallBytes {
			*last += " " + word
		} else {
			parts = append(parts, word)
		}
	}
	return parts
}

// addWords adds words to the event's attribute callids.
func (r *Record) addWords(words string) {
	if r.CallIDs != "" {
		words = r.CallIDs + " " + words
	}
	r.CallIDs = words
}

// lastEventOf returns the last record that becomes an event, or nil.
func lastEventOf(records []Record) *Record {
	for i := len(records) - 1; i >= 0; i-- {
		if records[i].Reject == nil {
			return &records[i]
		}
	}
	return nil
}

// carrierOf returns the index of the history record that should carry the hashes of new effect ids. That is the last
// input, or else the first record that becomes an event. It returns -1 if no record becomes an event.
func carrierOf(records []Record) int {
	place := -1
	for i := range records {
		if records[i].Reject == nil && (place < 0 || classOf(records[i].Kind) == classInput) {
			place = i
		}
	}
	return place
}

// takeUnrecorded returns the steps and other calls whose effect id hashes are not in the history yet, and clears
// that list.
//
// If the workflow's code has halted, further calls will never start. takeUnrecorded then leaves out the calls after
// the given sequence number (begun).
func (m *machine) takeUnrecorded(begun uint64) (calls []ids.RecordedCall) {
	c := &m.ids
	for _, seq := range c.unrecorded {
		id, ok := c.bySeq[seq]
		switch {
		case !ok || id.at != 0:
		case m.halted() && seq > begun:
		case !m.hashed() && m.ops[seq] == nil:
			// Skip finished calls: an earlier release may have finished thousands without recording their hashes.
		default:
			call := ids.RecordedCall{Seq: seq, Hash: id.hash, Name: id.name, Input: id.input}
			if o := m.ops[seq]; o != nil && o.kind == opStep && o.data != nil {
				// Value lets a replay detect a renamed step. Other calls do not need it, because the history has
				// their names.
				call.Value = o.data.value
			}
			calls = append(calls, call)
		}
	}
	c.unrecorded = c.unrecorded[:0]
	return calls
}

// recordIDsSoon is called after steps have started. It sets a timer to record the hashes of their effect
// ids, in case no other commit does so earlier.
func (r *live) recordIDsSoon() {
	r.recording.begun = r.m.seq
	if len(r.m.ids.unrecorded) > 0 && len(r.tasks) > 0 && r.recording.timer == nil {
		r.recording.timer = time.AfterFunc(recordIDsAfter, func() { r.post(r.recordIDsIfBegun) })
	}
}

// recordIDsIfBegun requests a commit that records the hashes of new effect ids, but only if a step is
// running. Steps that have not started yet do not need that commit.
func (r *live) recordIDsIfBegun() {
	r.recording.stop()
	for _, t := range r.tasks {
		r.recording.due = r.recording.due || t.state.Load() == taskBegun
	}
}

func (s *idRecording) stop() {
	if s.timer != nil {
		s.timer.Stop()
	}
	s.timer, s.due = nil, false
}
