package history

import (
	"strconv"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// EachEvent calls f with the events of a run's history.
func EachEvent(v *core.View, r *rows.Run, f func(event.Revision, *event.Event) error) error {
	return EachRecord(v, r, func(at *log.Record, e *event.Event) error { return f(at.Revision, e) })
}

// EachRecord is like EachEvent, but also gives f the journal's record of each event, with its position.
func EachRecord(v *core.View, r *rows.Run, f func(*log.Record, *event.Event) error) error {
	records := v.Journal().Read(log.Query{Stream: run.HistoryStream(string(r.ID)), From: r.Pin})
	defer records.Close()
	for rest := r.History; len(rest) > 0 && records.Next(); {
		got := records.Record()
		for len(rest) > 0 && got.Revision > rest[0].To {
			rest = rest[1:]
		}
		if len(rest) == 0 || got.Revision < rest[0].From {
			continue
		}
		e, err := event.DecodeEvent(got.Event)
		if err != nil {
			return err
		}
		if err := f(&got, &e); err != nil {
			return err
		}
	}
	return records.Err()
}

// FirstEvent returns the first event of a run's history.
func FirstEvent(v *core.View, r *rows.Run) (event.Recorded, error) {
	got, err := v.Journal().Get(r.Pin)
	if err != nil {
		return event.Recorded{}, err
	}
	e, err := event.DecodeEvent(got.Event)
	return event.Recorded{Event: e, Position: got.Position, Revision: got.Revision, Stream: got.Stream, Stamp: time.Unix(0, got.Stamp).UTC()}, err
}

// Record holds the fields that the engine reads from the data of history events, for all kinds of events.
type Record struct {
	Seq, Asked      uint64
	Name, ErrorType string
	Started         time.Time
	Retries, Blocks bool
	Failures        []uint64
}

// ReadRecord extracts a Record from the data of a history event. Missing fields stay zero.
func ReadRecord(data []byte) (r Record) {
	jsonread.Members(data, func(name, v jsonread.Value) {
		switch name.Text() {
		case "seq":
			r.Seq, _ = strconv.ParseUint(string(v.Raw), 10, 64)
		case "asked":
			r.Asked, _ = strconv.ParseUint(string(v.Raw), 10, 64)
		case "name":
			if v.Kind == '"' {
				r.Name = v.Text()
			}
		case "started":
			if v.Kind == '"' {
				r.Started, _ = time.Parse(time.RFC3339Nano, v.Text())
			}
		case "retry_in":
			r.Retries = true
		case "blocks":
			r.Blocks = string(v.Raw) == "true"
		case "error":
			if typ := jsonread.Member(v.Raw, "type"); typ.Kind == '"' {
				r.ErrorType = typ.Text()
			}
		case "failures":
			list := jsonread.Reader{Rest: v.Raw}
			list.Array(func(int) {
				n, _ := strconv.ParseUint(string(list.Value().Raw), 10, 64)
				r.Failures = append(r.Failures, n)
			})
		}
	})
	return r
}
