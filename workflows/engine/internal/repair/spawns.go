package repair

import (
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// cutSpawns lists the independent runs (spawns) whose starts a reset of r to the given revision removes from the
// history. It includes the starts that earlier resets have removed.
func (p *planner) cutSpawns(r *rows.Run, through event.Revision) ([]byte, error) {
	asked, unanswered, cutOff := map[uint64]string{}, map[uint64]bool{}, map[string]bool{}
	records := p.v.Journal().Read(log.Query{Stream: run.HistoryStream(string(r.ID)), From: r.Pin})
	defer records.Close()
	for records.Next() {
		rec := records.Record()
		if rec.Revision > r.History[len(r.History)-1].To {
			break // The remaining events belong to later runs with the same id.
		}
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return nil, err
		}
		kind, data := strings.TrimPrefix(string(h.Type), run.HistoryPrefix), h.Data
		if kind == run.KindUnhandled {
			kind, data = jsonread.TextIn(data, "kind"), jsonread.Member(data, "data").Raw
		}
		switch seq := jsonread.NumberOf(data, "seq"); {
		case kind == run.KindRunStarted:
			asked[seq] = runop.SpawnOf(jsonread.TextIn(data, "type"), jsonread.TextIn(data, "id"))
			unanswered[seq] = true
		case openings[kind] != "", kind == run.KindSendFailed:
			delete(asked, seq)
		case kind == run.KindSendCompleted && asked[seq] != "":
			has := func(h run.Range) bool { return h.From <= rec.Revision && rec.Revision <= min(h.To, through) }
			cutOff[asked[seq]] = !slices.ContainsFunc(r.History, has)
			delete(unanswered, seq)
		}
	}
	for seq := range unanswered { // The results of these starts are not in the history yet.
		cutOff[asked[seq]] = r.Status == rows.StatusRunning
	}
	maps.DeleteFunc(cutOff, func(spawn string, is bool) bool { return !is || spawn == "" })
	list := slices.Sorted(maps.Keys(cutOff))
	return []byte(strings.Join(list[:min(len(list), limits.MaxEvents)], "")), records.Err()
}
