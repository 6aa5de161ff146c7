package retention

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
)

// EndedRunData is like DeletedRunData, for some ended runs with one id. It includes the deleted runs that
// they continue, retry or reset, and no other run with the id. It also returns the numbers of all these runs.
func EndedRunData(v *core.View, runs []run.Run) (positions []event.Position, found []uint64, _ error) {
	f := family{id: runs[0].ID, first: v.Mark.Last, through: v.Mark.Last}
	numbers := map[string]bool{}
	for _, r := range runs {
		numbers[strconv.FormatUint(r.Number, 10)] = true
		f.first, f.history = min(f.first, r.History[0].Since), append(f.history, r.History...)
	}
	journal, q := v.Journal().WithPurged(), log.Query{Stream: run.HistoryStream(f.id), Reverse: true}
	q.From = journal.Begin(q)
	r := journal.Read(q)
	defer r.Close()
	for r.Next() {
		rec := r.Record()
		h, err := event.ScanHeader(rec.Event)
		if err != nil && v.Journal().CheckShown(&rec) == nil { // otherwise the event is erased
			return nil, nil, err
		}
		// The id of a history event begins with the number of its run.
		if number, _, _ := strings.Cut(string(h.ID), "/"); number == "" || !numbers[number] {
			continue
		}
		switch string(h.Type) {
		case run.HistoryPrefix + run.KindStarted:
			numbers[jsonread.TextIn(h.Data, "continues")] = true
		case run.HistoryPrefix + run.KindReset:
			numbers[jsonread.TextIn(h.Data, "from")] = true
		}
		f.first = min(f.first, rec.Position)
		if last := &f.history[len(f.history)-1]; last.From == rec.Revision+1 {
			last.From--
		} else {
			f.history = append(f.history, run.Range{From: rec.Revision, To: rec.Revision})
		}
	}
	if err := r.Err(); err != nil {
		return nil, nil, err
	}
	s := newDataSearch(v, f, math.MaxInt)
	s.related.Thorough = true
	for text := range numbers {
		if number, err := strconv.ParseUint(text, 10, 64); err == nil { // a first run continues none
			s.onlyRuns = append(s.onlyRuns, number)
		}
	}
	slices.Sort(s.onlyRuns)
	positions, err := s.all()
	return positions, s.onlyRuns, err
}
