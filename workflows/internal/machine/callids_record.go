package machine

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// No step starts before the history has the hash of its effect id. Otherwise a deploy could give begun work another id,
// and a termination could not list that work.
//
// Most hashes travel with the input that has caused the step, which is committed before the step starts anyway. A run's
// first steps have no such input, and steps after a reset or a deploy may have none. Their hashes get a commit of their
// own, but only when one of these steps has a slot. So a deploy may still change the steps of a backlog.

// maxCallBytes limits the words about calls in one event. It leaves room for the counts of signals. The hashes of
// ids.MaxRecordedCalls calls always fit.
const maxCallBytes = 72_000

// recordIDs adds the hashes of new effect ids to the run's next commit. It attaches the hashes to the last input,
// because a retry of the run keeps that event.
func (d *Driver) recordIDs(a *run.Advance) {
	m := d.m
	place := carrierOf(a.Records)
	sharesCommit := place >= 0 || d.beginsByWaiting(a) && d.attempts.HasFreeSlot()
	if !sharesCommit && !d.idsDue && !m.calls.answers.due {
		return
	}
	d.idsDue, m.calls.answers.due = false, false
	for i, words := range m.calls.formatCalls(m.calls.takeUnrecorded()) {
		if place < 0 || i > 0 {
			place = max(place, 0)
			a.Records = slices.Insert(a.Records, place, idsRecord(d.clock.Now()))
		}
		a.Records[place].AddWords(words)
	}
	if place >= 0 && m.values.announcesCounts() {
		carrier := &a.Records[place]
		carrier.CallIDs = strings.TrimSpace(ids.CountsUndecoded + " " + carrier.CallIDs)
	}
}

func idsRecord(now time.Time) run.Record {
	return run.Record{Kind: run.KindIDsRecorded, Time: now, Data: []byte("{}")}
}

// formatCalls returns the words that record calls, in parts that each fit one event.
//
// From replayrules.Defaults07 on, it also spells out the name of each open step once, because a person's answer about a
// dropped step needs that name.
func (l *callLog) formatCalls(calls []ids.RecordedCall) (parts []string) {
	for some := range slices.Chunk(calls, ids.MaxRecordedCalls) {
		parts = append(parts, ids.FormatCalls(some))
	}
	for _, call := range calls {
		o := l.ops.open[call.Seq]
		if o == nil || o.kind != opStep || l.rules.version() < replayrules.Defaults07 || !l.ids.spell(o.name) {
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

// lastEventOf returns the last record that becomes an event, or nil.
func lastEventOf(records []run.Record) *run.Record {
	for i := len(records) - 1; i >= 0; i-- {
		if records[i].Reject == nil {
			return &records[i]
		}
	}
	return nil
}

// carrierOf returns the index of the history record that should carry the hashes of new effect ids. That is the last
// input, or else the first record that becomes an event. It returns -1 if no record becomes an event.
func carrierOf(records []run.Record) int {
	place := -1
	for i := range records {
		if records[i].Reject == nil && (place < 0 || classOf(records[i].Kind) == classInput) {
			place = i
		}
	}
	return place
}

// takeUnrecorded returns the steps and other calls whose effect id hashes are not in the history yet, and clears
// that list. It returns none if the workflow's code has halted, because these calls will never start.
func (l *callLog) takeUnrecorded() (calls []ids.RecordedCall) {
	if l.outcome.halted() {
		return nil
	}
	c := &l.ids
	for _, seq := range c.unrecorded {
		id, ok := c.bySeq[seq]
		switch {
		case !ok || id.at != 0:
		case !l.rules.hashed() && l.ops.open[seq] == nil:
			// Skip finished calls: an earlier release may have finished thousands without recording their hashes.
		default:
			call := ids.RecordedCall{Seq: seq, Hash: id.hash, Name: id.name, Input: id.input}
			if o := l.ops.open[seq]; o != nil && o.kind == opStep && o.data != nil {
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
