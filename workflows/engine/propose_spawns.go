package engine

import (
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
)

// cutSpawns returns the spawns that took place, and that a history lacks up to a revision. It also reads the
// parts of the stream that earlier resets have cut off.
func (p *planner) cutSpawns(r *run, through event.Revision) ([]byte, error) {
	if p.v.Feature < feature.RetryContinues {
		return nil, nil
	}
	asked, unanswered, cutOff := map[uint64]string{}, map[uint64]bool{}, map[string]bool{}
	records := p.v.Journal().Read(log.Query{Stream: workflows.HistoryStream(string(r.id)), From: r.pin})
	defer records.Close()
	for records.Next() {
		rec := records.Record()
		if rec.Revision > r.history[len(r.history)-1].To {
			break // later runs of the id follow
		}
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return nil, err
		}
		kind, data := strings.TrimPrefix(string(h.Type), workflows.HistoryPrefix), h.Data
		if kind == workflows.KindUnhandled {
			kind, data = textIn(data, "kind"), member(data, "data").raw
		}
		switch seq := numberOf(data, "seq"); {
		case kind == workflows.KindRunStarted:
			asked[seq] = spawnOf(textIn(data, "type"), textIn(data, "id"))
			unanswered[seq] = true
		case openings[kind] != "", kind == workflows.KindSendFailed:
			delete(asked, seq)
		case kind == workflows.KindSendCompleted && asked[seq] != "":
			has := func(h workflows.Range) bool { return h.From <= rec.Revision && rec.Revision <= min(h.To, through) }
			cutOff[asked[seq]] = !slices.ContainsFunc(r.history, has)
			delete(unanswered, seq)
		}
	}
	for seq := range unanswered { // the answer is still in the inbox
		cutOff[asked[seq]] = r.status == statusRunning
	}
	maps.DeleteFunc(cutOff, func(spawn string, is bool) bool { return !is || spawn == "" })
	list := slices.Sorted(maps.Keys(cutOff))
	return []byte(strings.Join(list[:min(len(list), maxEvents)], "")), records.Err()
}
