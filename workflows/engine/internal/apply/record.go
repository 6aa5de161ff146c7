package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// record appends an event to a run's history.
func record(tx *core.Tx, r *rows.Run, kind string, at int64, data []byte) error {
	return recordWith(tx, r, kind, at, data, nil)
}

// recordWith is like record, but adds encoded attributes to the event.
func recordWith(tx *core.Tx, r *rows.Run, kind string, at int64, data, attributes []byte) error {
	return recordAs(tx, tx.Principal(), r, kind, at, data, attributes)
}

// recordAs is like recordWith, but names the given principal as the event's author. That principal may have asked for
// the event in an earlier commit.
func recordAs(tx *core.Tx, actor string, r *rows.Run, kind string, at int64, data, attributes []byte) error {
	r.Dirty = true
	r.Events++
	stream := run.HistoryStream(string(r.ID))
	position, revision, err := tx.AppendAs(actor, stream, history.EncodeEvent(r, 0, kind, at, data, attributes))
	// Any client may already have appended an event with this source and id. That must not block the run, so try other
	// ids.
	for again := uint64(1); event.CodeOf(err) == event.CodeIDConflict || err == nil && revision == 0; again++ {
		position, revision, err = tx.AppendAs(actor, stream, history.EncodeEvent(r, again, kind, at, data, attributes))
	}
	if err != nil {
		return err
	}
	if n := len(r.History); n > 0 && r.History[n-1].To+1 == revision {
		r.History[n-1].To = revision
	} else {
		r.History = append(r.History, run.Range{From: revision, To: revision})
	}
	if r.Pin == 0 {
		r.Pin = position
		return tx.Pin(position, rows.NumberKey(rows.KindRun, r.Number))
	}
	return nil
}

// dataOf returns the data of the event that a worker has sent. Empty data is no data.
func dataOf(o *runop.Record) []byte {
	if len(o.Data) == 0 {
		return nil
	}
	return o.Data
}
