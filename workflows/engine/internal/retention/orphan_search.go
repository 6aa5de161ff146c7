package retention

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// OrphanedRequests returns the requests, with their responses, of the runs whose histories a rule or the purge of a stream has
// deleted. It covers the runs with the given id or with an id below it. Responses come before their requests.
//
// No index leads to these histories: a rule drops the rows of their streams, and an erasure drops their posting lists. But a
// request directly follows the history event that records it, and even an erased record keeps its stream. So the search
// reads the events of all workflows.
func OrphanedRequests(v *core.View, id string) ([]event.Position, error) {
	history := run.HistoryStream(id)
	sent := log.Query{StreamPrefix: history, Types: []string{run.HistoryPrefix + run.KindRequestSent}}
	last := v.Journal().Deleted(sent, func(string) bool { return false })
	if last < v.Journal().First() {
		return nil, nil
	}
	s := newDataSearch(v, family{}, 0)
	workflows := v.Scan(rows.Table, []byte{rows.KindDefinition}, []byte{rows.KindDefinition + 1}, false)
	defer workflows.Close()
	for workflows.Next() {
		source := run.SourceOf(string(workflows.Key()[1:]))
		if err := s.searchOrphanedRequests(log.Query{Source: source, To: last + 1}, history); err != nil {
			return nil, err
		}
	}
	if err := workflows.Err(); err != nil {
		return nil, err
	}
	s.related.Unanswered, s.related.Thorough = slices.Clone(s.related.Events), true
	first, err := s.dependents()
	return slices.Concat(first, s.requests), err
}

// searchOrphanedRequests takes the requests that follow a deleted event of the given history stream, or of a stream below it.
func (s *dataSearch) searchOrphanedRequests(q log.Query, history string) error {
	r := s.journal.Read(q)
	defer r.Close()
	for r.Next() {
		rec := r.Record()
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return err
		}
		if string(h.Kind) != event.KindRequest || s.view.Journal().IsPurgedEvent(rec.Position) { // its responses went first
			continue
		}
		stamp, err := s.view.Journal().StampOfDeleted(rec.Position-1, history)
		if err != nil {
			return err
		}
		if stamp == rec.Stamp {
			s.take(&s.requests, &rec)
		}
	}
	return r.Err()
}
