package workflows

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
)

// recordIDsAfter is how long steps that began without a commit may run before their hashes get a commit of their own.
const recordIDsAfter = time.Second

// idRecording is a live run's state of recording the hashes of calls.
type idRecording struct {
	begun uint64      // no step with a higher number has begun on this worker
	timer *time.Timer // nil: no step has an unrecorded hash
	due   bool        // the hashes need an advance of their own
}

// recordIDs adds the unrecorded hashes to an advance. They go with its last input, which a retry keeps.
// A forgetful worker records them at once, so that a replay compares the inputs of first steps too.
func (r *live) recordIDs(a *Advance) {
	m := r.m
	if r.run.Feature < feature.RunKeys {
		m.ids.unrecorded = nil
		return
	}
	place := carrierOf(a.Records)
	if place < 0 && !r.recording.due && !r.h.forgetful && !(r.draining && len(r.tasks) > 0) {
		return
	}
	r.recording.stop()
	for calls := range slices.Chunk(m.takeUnrecorded(r.recording.begun), ids.MaxRecordedCalls) {
		switch {
		case place < 0:
			place = 0
			fallthrough
		case a.Records[place].CallIDs != "":
			a.Records = slices.Insert(a.Records, place, Record{Kind: KindIDsRecorded, Time: r.h.clock.now(), Data: []byte("{}")})
		}
		a.Records[place].CallIDs = ids.FormatCalls(calls)
	}
	if place >= 0 && m.announcesCounts() {
		carrier := &a.Records[place]
		carrier.CallIDs = strings.TrimSpace(ids.CountsUndecoded + " " + carrier.CallIDs)
	}
}

// carrierOf returns the index of the last input, or else of the first record that becomes an event; -1: none does.
func carrierOf(records []Record) int {
	place := -1
	for i := range records {
		if records[i].Reject == nil && (place < 0 || classOf(records[i].Kind) == classInput) {
			place = i
		}
	}
	return place
}

// takeUnrecorded returns the calls to record. Those after begun will never begin if the machine has halted.
func (m *machine) takeUnrecorded(begun uint64) (calls []ids.RecordedCall) {
	c := &m.ids
	for _, seq := range c.unrecorded {
		id, ok := c.bySeq[seq]
		switch {
		case !ok || id.at != 0:
		case m.halted() && seq > begun:
		case !m.hashed() && m.ops[seq] == nil: // an older worker may have finished thousands
		default:
			call := ids.RecordedCall{Seq: seq, Hash: id.hash, Name: id.name, Input: id.input}
			if o := m.ops[seq]; o != nil && o.kind == opStep && o.data != nil && m.run.Feature >= feature.ProtectedCalls {
				call.Value = o.data.value // the history has the names of all other calls
			}
			calls = append(calls, call)
		}
	}
	c.unrecorded = c.unrecorded[:0]
	return calls
}

// recordIDsSoon is called when steps have begun.
func (r *live) recordIDsSoon() {
	r.recording.begun = r.m.seq
	if len(r.m.ids.unrecorded) > 0 && len(r.tasks) > 0 && r.recording.timer == nil {
		r.recording.timer = time.AfterFunc(recordIDsAfter, func() { r.post(r.recordIDsIfBegun) })
	}
}

// recordIDsIfBegun spares a run the commit while its steps only wait for slots.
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
