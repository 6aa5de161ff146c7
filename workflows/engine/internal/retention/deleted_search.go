package retention

import (
	"bytes"
	"maps"
	"math"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// DeletedRunData returns the positions of all that can still be read of the deleted runs with an id, up to the start of
// the first run that has the id now. An event comes before the events by which it was found.
func DeletedRunData(v *core.View, id string) ([]event.Position, error) {
	f := family{id: id, first: 1, through: v.Mark.Last, history: []run.Range{{From: 1, To: math.MaxInt64}}}
	for r, err := range runsOf(v, []byte(id)) {
		if err != nil {
			return nil, err
		}
		f.through = min(f.through, r.Pin-1)
	}
	s := newDataSearch(v, f, math.MaxInt)
	s.related.Thorough = true
	return s.all()
}

// dataSearch finds the events of a deleted family.
type dataSearch struct {
	family
	view *core.View
	// journal includes the events that a rule or an earlier purge hides, because they may lead to others.
	journal *log.View
	// maxOutput is how many output events the search takes. If it leaves any, then partial is true.
	maxOutput int
	partial   bool
	// onlyRuns, if it is set, has the sorted numbers of the family's runs. The search then takes all their output, and no other.
	onlyRuns []uint64

	own, output, requests, responses []event.Position // own is the history
	related                          core.Related
	types                            core.LastOfTypes
	open                             map[uint64]event.Position // the requests without a response, by sequence number
	gone                             map[event.Position]string // the correlation ids of the open requests that have left the disks
	end                              event.Position            // later history events belong to other runs
}

func newDataSearch(v *core.View, f family, maxOutput int) *dataSearch {
	return &dataSearch{
		family: f, view: v, journal: v.Journal().WithPurged(), maxOutput: maxOutput, end: f.through,
		types: core.LastOfTypes{}, open: map[uint64]event.Position{}, gone: map[event.Position]string{},
	}
}

// all returns the family's readable events. Each comes before the events by which it was found, so that a purge can
// stop anywhere.
func (s *dataSearch) all() ([]event.Position, error) {
	if err := s.searchHistory(); err != nil {
		return nil, err
	}
	if err := s.searchOutput(); err != nil {
		return nil, err
	}
	first, err := s.dependents()
	if s.partial {
		return slices.Concat(first, s.output), err
	}
	return slices.Concat(first, s.output, s.responses, s.requests, s.own), err
}

// foundByHistory is like all, without the history and the output.
func (s *dataSearch) foundByHistory() ([]event.Position, error) {
	if err := s.searchHistory(); err != nil {
		return nil, err
	}
	s.related.Events = slices.DeleteFunc(s.related.Events, func(p event.Position) bool {
		_, own := slices.BinarySearch(s.own, p) // the purge of the stream finds their dependents
		return own
	})
	first, err := s.dependents()
	return slices.Concat(first, s.responses, s.requests), err
}

// dependents returns what other machines have for the events found so far.
func (s *dataSearch) dependents() (list []event.Position, _ error) {
	if err := s.searchOrphans(); err != nil {
		return nil, err
	}
	s.related.Unanswered = append(s.related.Unanswered, slices.Sorted(maps.Values(s.open))...)
	found, err := s.view.DependentsOf(s.related)
	for _, p := range found {
		if err := s.takeAt(&list, p, nil); err != nil {
			return nil, err
		}
	}
	return list, err
}

// take notes an event, and adds it to a list unless it is deleted already.
func (s *dataSearch) take(list *[]event.Position, rec *log.Record) {
	s.related.Events = append(s.related.Events, rec.Position)
	if s.view.Journal().CheckShown(rec) == nil {
		*list = append(*list, rec.Position)
		s.types.Add(rec)
	}
}

// takeAt is take for the event at a position, if it is there and is accepted. A nil function accepts all.
func (s *dataSearch) takeAt(list *[]event.Position, p event.Position, accepts func(*log.Record) bool) error {
	rec, err := s.journal.Get(p)
	if code := event.CodeOf(err); code == event.CodeCompacted || code == event.CodeNotFound {
		return nil
	}
	if err == nil && (accepts == nil || accepts(&rec)) {
		s.take(list, &rec)
	}
	return err
}

// each calls f with the records of a stream's query, until f returns false.
func (s *dataSearch) each(journal *log.View, q log.Query, f func(*log.Record) (more bool, _ error)) error {
	switch head, err := s.view.Stream(q.Stream); event.CodeOf(err) {
	case "":
		q.To = min(q.To, head.Position) // which spares the search of all later files
	case event.CodeNotFound:
		return nil
	default:
		return err
	}
	if q.From = max(q.From, journal.Begin(q)); q.From > q.To {
		return nil
	}
	r := journal.Read(q)
	defer r.Close()
	for r.Next() {
		rec := r.Record()
		if more, err := f(&rec); !more || err != nil {
			return err
		}
	}
	return r.Err()
}

func (s *dataSearch) has(revision event.Revision) bool {
	return slices.ContainsFunc(s.history, func(h run.Range) bool { return h.From <= revision && revision <= h.To })
}

func (s *dataSearch) searchHistory() error {
	last := event.Revision(0)
	for _, h := range s.history {
		last = max(last, h.To)
	}
	return s.each(s.journal, log.Query{Stream: run.HistoryStream(s.id), From: s.first, To: s.through}, func(rec *log.Record) (bool, error) {
		if rec.Revision > last {
			s.end = rec.Position - 1
			return false, nil
		}
		if !s.has(rec.Revision) {
			return true, nil
		}
		s.take(&s.own, rec)
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return false, err
		}
		switch string(h.Type) {
		case run.HistoryPrefix + run.KindRequestSent:
			err = s.addRequest(rec, &h)
		case run.HistoryPrefix + run.KindResponse:
			err = s.addResponse(&h)
		}
		return true, err
	})
}

// addResponse takes the response that a history event names, if the journal confirms that it answers the run's request.
// A worker wrote that event. Any other response is left to the router's search.
func (s *dataSearch) addResponse(h *event.Header) error {
	seq, p := jsonread.NumberOf(h.Data, "seq"), event.Position(jsonread.NumberOf(h.Data, "position"))
	request, ok := s.open[seq]
	if !ok || p <= request {
		return nil
	}
	return s.takeAt(&s.responses, p, func(rec *log.Record) bool {
		r, err := event.ScanHeader(rec.Event)
		// A response has no cause if it was committed without an acknowledgement.
		correlation, isGone := s.gone[request]
		answers := rec.Cause == request || isGone && rec.Cause == 0 && string(r.Correlation) == correlation
		if err != nil || string(r.Kind) != event.KindResponse || !answers {
			return false
		}
		delete(s.open, seq)
		delete(s.gone, request)
		return true
	})
}

// addRequest takes the request that a history event records. Apply appends it directly after that event, unless a retry
// has kept an earlier request.
func (s *dataSearch) addRequest(sent *log.Record, h *event.Header) error {
	p := sent.Position + 1
	switch rec, err := s.journal.Get(p); event.CodeOf(err) {
	case "":
		r, err := event.ScanHeader(rec.Event)
		if err != nil || rec.Stamp != sent.Stamp || string(r.Kind) != event.KindRequest ||
			string(r.Type) != jsonread.TextIn(h.Data, "name") || !bytes.HasPrefix(r.Source, []byte(run.SourceOf(""))) {
			return nil
		}
		s.take(&s.requests, &rec)
	case event.CodeCompacted: // only its position still leads to its responses
		s.gone[p] = string(h.Correlation)
	case event.CodeNotFound:
		return nil
	default:
		return err
	}
	seq := jsonread.NumberOf(h.Data, "seq")
	if earlier, ok := s.open[seq]; ok {
		s.related.Unanswered = append(s.related.Unanswered, earlier)
	}
	s.open[seq] = p
	return nil
}

// searchOrphans takes the responses that the run has not read, and whose requests have left the disks.
func (s *dataSearch) searchOrphans() error {
	for _, correlation := range slices.Compact(slices.Sorted(maps.Values(s.gone))) {
		q := log.Query{Correlation: correlation, To: s.view.Mark.Last}
		q.From = max(s.first, s.view.Journal().Begin(q))
		r := s.view.Journal().Read(q)
		for r.Next() {
			rec := r.Record()
			h, err := event.ScanHeader(rec.Event)
			if _, isGone := s.gone[rec.Cause]; isGone && err == nil && string(h.Kind) == event.KindResponse {
				s.take(&s.responses, &rec)
			}
		}
		err := r.Err()
		r.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// searchOutput takes the output of the family's steps. Users may append other events to the same stream.
//
// The search ends at the id's next history that is not purged yet, so that a long chain of runs does not read its whole
// output for each run. A step may write after that. The search of that next run takes such late output.
// An owner's erasure cannot wait for that, so with onlyRuns the search reads to the end.
func (s *dataSearch) searchOutput() error {
	q := log.Query{Stream: run.OutputStream(s.id), Types: []string{runoutput.TypePart, runoutput.TypeDone}, From: s.first, To: s.view.Mark.Last}
	if s.onlyRuns == nil {
		err := s.each(s.view.Journal(), log.Query{Stream: run.HistoryStream(s.id), From: s.end + 1, To: q.To}, func(next *log.Record) (bool, error) {
			q.To = next.Position
			return false, nil
		})
		if err != nil {
			return err
		}
	}
	return s.each(s.view.Journal(), q, func(rec *log.Record) (bool, error) {
		e, err := event.DecodeEvent(rec.Event)
		if err != nil {
			return false, err
		}
		d, ok := runoutput.Parse(&e)
		if !ok {
			return true, nil
		}
		if gone, err := s.isGone(d.Origin); !gone || err != nil {
			return true, err
		}
		if s.partial = len(s.output) == s.maxOutput; !s.partial {
			s.take(&s.output, rec)
		}
		return !s.partial, nil
	})
}

// isGone reports whether the history that some output belongs to is the family's, is deleted, or is due.
func (s *dataSearch) isGone(origin runoutput.Origin) (bool, error) {
	start := origin.History[0][0]
	if s.has(start) {
		return true, nil
	}
	if s.onlyRuns != nil {
		_, isOwn := slices.BinarySearch(s.onlyRuns, origin.Run)
		return isOwn, nil
	}
	p, err := startOfHistory(s.view, run.HistoryStream(s.id), start)
	if p == 0 || err != nil {
		return true, err
	}
	due, err := s.view.Get(rows.Table, familyKey(familyDue, p))
	return due != nil, err
}

// startOfHistory returns the position of a history's first event, or 0 if that event is deleted.
func startOfHistory(v *core.View, stream string, start event.Revision) (event.Position, error) {
	p, err := v.Journal().Find(stream, start, v.Mark.Last)
	if p == 0 || err != nil {
		return 0, err
	}
	if rec, err := v.Journal().Get(p); rec.Revision != start || err != nil {
		return 0, err
	}
	return p, nil
}
