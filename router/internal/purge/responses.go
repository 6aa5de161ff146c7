package purge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
)

// Purging an event also purges the events that report it as a dead letter, because their reasons may quote it. Purging a
// request purges its responses too. These events are in other, shared streams.
// The state machine cannot read the journal, so the node that receives the purge searches for them.

// maxPurged is how many positions one operation purges.
const maxPurged = 1000

// Dependents implements core.StateMachine.Dependents. It returns the operations that purge the responses and
// dead-letter reports of a stream's events.
func (r *Reports) Dependents(v *core.View, stream string, through event.Position) (list []core.Leftover, err error) {
	s := newAnswerSearch(v)
	if s.reports, err = r.update(s); err != nil {
		return nil, err
	}
	if err := s.search(log.Query{Stream: stream, To: through}); err != nil {
		return nil, err
	}
	// Purge the requests last. If the node stops halfway, the next purge uses them to find the remaining events.
	slices.Sort(s.found)
	positions := slices.Compact(s.found)
	for _, p := range slices.Sorted(maps.Keys(s.requests)) {
		if s.requests[p] {
			positions = append(positions, p)
		}
	}
	for some := range slices.Chunk(positions, maxPurged) {
		var body []byte
		for _, p := range some {
			body = wire.AppendUint(body, 1, uint64(p))
		}
		if body, err = v.AppendLosses(body, core.SingleEvents(some)); err != nil {
			return nil, err
		}
		list = append(list, core.Leftover{Op: ops.PurgeAnswers, Body: body, Purges: some})
	}
	return list, nil
}

// DependentsOf implements core.StateMachine.DependentsOf.
func (r *Reports) DependentsOf(v *core.View, of core.Related) (_ []event.Position, err error) {
	s := newAnswerSearch(v)
	for _, p := range slices.Sorted(slices.Values(of.Unanswered)) {
		if err := s.each(log.Query{From: p, To: p}, s.addEvent); err != nil {
			return nil, err
		}
	}
	if err := s.searchResponses(of.Thorough); err != nil {
		return nil, err
	}
	if s.reports, err = r.update(s); err != nil {
		return nil, err
	}
	for _, stream := range of.Streams {
		if err := s.addReportsOfDeleted(stream); err != nil {
			return nil, err
		}
	}
	for _, p := range slices.Concat(of.Events, s.found) {
		if err := s.addReports(p); err != nil {
			return nil, err
		}
	}
	slices.Sort(s.found)
	slices.Reverse(s.found) // a report is found by the earlier event that it is about
	return slices.Compact(s.found), nil
}

// answerSearch finds the responses and dead-letter reports that belong to the events that are being purged.
type answerSearch struct {
	view    *core.View
	journal *log.View      // journal includes requests that a retention rule or an earlier purge has hidden.
	reports []report       // of all dead letters; nil if only responses are sought
	first   event.Position // of the first request
	// The keys are the positions of the requests found so far. The value is true if the request may still get a
	// response.
	requests      map[event.Position]bool
	byCorrelation map[string]map[string]event.Position // the requests, by correlation and id
	// This map has the event type of each request whose response is not found yet, and whose state is no longer stored.
	unfound map[event.Position]string
	found   []event.Position
}

func newAnswerSearch(v *core.View) *answerSearch {
	return &answerSearch{
		view: v, journal: v.Journal().WithPurged(), requests: map[event.Position]bool{},
		byCorrelation: map[string]map[string]event.Position{}, unfound: map[event.Position]string{},
	}
}

// search finds what belongs to the events that q selects.
func (s *answerSearch) search(q log.Query) error {
	if err := s.each(q, s.addEvent); err != nil {
		return err
	}
	return s.searchResponses(true)
}

// searchResponses finds the responses to the requests found so far.
func (s *answerSearch) searchResponses(thorough bool) error {
	for correlation := range s.byCorrelation {
		if err := s.each(log.Query{Correlation: correlation, From: s.first}, s.addResponse); err != nil {
			return err
		}
	}
	if !thorough {
		return nil
	}
	// Also search by event type, because a handler may have given its response another correlation id.
	for _, typ := range slices.Compact(slices.Sorted(maps.Values(s.unfound))) {
		if err := s.each(log.Query{Types: []string{typ + ".response"}, From: s.first}, s.addResponse); err != nil {
			return err
		}
	}
	return nil
}

// add puts an event on the list to purge, unless the event is already deleted.
func (s *answerSearch) add(rec *log.Record) {
	if s.view.Journal().CheckShown(rec) == nil {
		s.found = append(s.found, rec.Position)
	}
}

func (s *answerSearch) each(q log.Query, f func(*log.Record, *event.Header) error) error {
	q.From = max(q.From, s.journal.Begin(q))
	if q.To != 0 && q.From > q.To {
		return nil
	}
	r := s.journal.Read(q)
	defer r.Close()
	for r.Next() {
		rec := r.Record()
		h, err := event.ScanHeader(rec.Event)
		if err != nil && s.view.Journal().CheckShown(&rec) != nil {
			continue // The event has been erased.
		}
		if err == nil {
			err = f(&rec, &h)
		}
		if err != nil {
			return err
		}
	}
	return r.Err()
}

func (s *answerSearch) addEvent(rec *log.Record, h *event.Header) error {
	if err := s.addReports(rec.Position); err != nil || string(h.Kind) != event.KindRequest {
		return err
	}
	if s.first == 0 {
		s.first = rec.Position
	}
	correlation := string(h.Correlation)
	if correlation == "" {
		correlation = string(h.ID)
	}
	if s.byCorrelation[correlation] == nil {
		s.byCorrelation[correlation] = map[string]event.Position{}
	}
	s.byCorrelation[correlation][string(h.ID)] = rec.Position
	c, err := rows.ViewCall(s.view, rec.Position)
	if err != nil {
		return err
	}
	r, known, err := rows.ViewRequest(s.view, rec.Position)
	s.requests[rec.Position] = known && r.State != rows.RequestAnswered || c != nil && c.Response == 0
	s.found = append(s.found, r.Responses...)
	if !known {
		s.unfound[rec.Position] = string(h.Type)
	}
	return err
}

func (s *answerSearch) addResponse(rec *log.Record, h *event.Header) error {
	if string(h.Kind) != event.KindResponse {
		return nil
	}
	request := rec.Cause
	if request == 0 {
		// rec.Cause is set only if the response was committed with an acknowledgement. Find the request by its id
		// instead.
		e, err := event.DecodeEvent(rec.Event)
		if err != nil {
			return err
		}
		request = s.byCorrelation[string(h.Correlation)][e.Extensions[event.AttrCausation].String()]
	}
	if _, ok := s.requests[request]; ok && request < rec.Position {
		delete(s.unfound, request)
		s.add(rec)
	}
	return nil
}

// AnswersOp is the operation purge_answers, which lists the events to purge.
type AnswersOp struct {
	positions []event.Position
	losses    []byte
}

// DecodeAnswers decodes the operation purge_answers.
func DecodeAnswers(b []byte) (o AnswersOp, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 4:
			f.SetBytes(&o.losses)
		case f.Number != 1:
			f.Unknown()
		case f.WantVarint():
			o.positions = append(o.positions, event.Position(f.Value))
		}
	}
	return o, f.Err()
}

// Answers purges the events at the given positions.
//
// A listed request may have been answered after the list was made, so its responses are purged too. Responses that
// arrive after this operation are left to PurgeWith.
func Answers(tx *core.Tx, o AnswersOp) ([]byte, error) {
	for _, p := range o.positions {
		r, _, err := rows.GetRequest(tx, p)
		if err != nil {
			return nil, fmt.Errorf("purge the responses of request %d: %w", p, err)
		}
		tx.PurgeEvents(append(r.Responses, p)...)
	}
	return nil, tx.TellLosses(core.SingleEvents(o.positions), o.losses)
}
