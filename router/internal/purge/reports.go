package purge

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
)

// Reports remembers which event each dead-letter report is about, because the journal has no index for that. A purge
// of many streams thus reads each report once, and not once per stream. Apply does not use it. The zero value is ready.
type Reports struct {
	mu   sync.Mutex
	read event.Position // the journal was searched up to here
	list []report       // ordered by the failed event; replaced, never changed
}

type report struct{ failed, position event.Position }

// update reads the new reports, and returns all. They can include reports that the search's view does not show.
func (r *Reports) update(s *answerSearch) ([]report, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var added []report
	err := s.each(log.Query{Types: []string{rows.DeadType}, From: r.read + 1, To: s.journal.Last()}, func(rec *log.Record, h *event.Header) error {
		var letter struct {
			Position uint64 `json:",string"`
		}
		// If decoding fails, this is an old event from a client, and it refers to no event.
		_ = json.Unmarshal(h.Data, &letter)
		added = append(added, report{event.Position(letter.Position), rec.Position})
		return nil
	})
	if err != nil {
		return nil, err
	}
	r.read = max(r.read, s.journal.Last())
	if len(added) > 0 {
		first := s.journal.First()
		r.list = slices.DeleteFunc(slices.Concat(r.list, added), func(o report) bool { return o.position < first })
		slices.SortFunc(r.list, func(a, b report) int { return cmp.Compare(a.failed, b.failed) })
	}
	return r.list, nil
}

// addReports puts the reports about an event on the list to purge, unless they are already deleted.
func (s *answerSearch) addReports(failed event.Position) error {
	i, _ := slices.BinarySearchFunc(s.reports, failed, func(r report, p event.Position) int { return cmp.Compare(r.failed, p) })
	for ; i < len(s.reports) && s.reports[i].failed == failed; i++ {
		p := s.reports[i].position
		switch _, err := s.view.Journal().Get(p); event.CodeOf(err) {
		case "":
			s.found = append(s.found, p)
		case event.CodeCompacted, event.CodeNotFound:
		default:
			return err
		}
	}
	return nil
}

// addReportsOfDeleted puts the reports about deleted events on the list to purge. It covers a stream and the streams below it.
func (s *answerSearch) addReportsOfDeleted(stream string) error {
	journal := s.view.Journal()
	last := journal.Deleted(log.Query{StreamPrefix: stream}, func(string) bool { return false })
	for _, r := range s.reports {
		if r.failed > last {
			break
		}
		stamp, err := journal.StampOfDeleted(r.failed, stream)
		if stamp != 0 {
			err = s.addReports(r.failed)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
