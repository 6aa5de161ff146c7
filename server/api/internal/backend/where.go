package backend

import (
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
)

// These bound the sample on which the where of a new tail or subscription is tried.
const (
	sampleEvents    = 1000
	sampleBytes     = 4 << 20
	samplePositions = 1_000_000
)

// CheckWhere refuses a where that misreads the newest events of a query. It ignores the query's range, and the events
// for which counts returns false.
func CheckWhere(v *core.View, q log.Query, where *filter.Where, counts func(*log.Record, *event.Header) bool) error {
	q.Since, q.Until = 0, 0
	q.To = v.Journal().Last()
	q.From = max(v.Journal().Begin(q), q.To-min(q.To, samplePositions))
	q.Reverse = true
	if q.To == 0 || q.From > q.To {
		return nil
	}
	r := v.Journal().Read(q)
	defer r.Close()
	findings := where.NewFindings()
	var cache filter.Cache
	// A failed read only makes the sample smaller.
	for read := 0; findings.Events() < sampleEvents && max(read, cache.Work()) < sampleBytes && r.Next(); {
		record := r.Record()
		read += len(record.Event)
		h, err := event.ScanHeader(record.Event)
		if err != nil || !counts(&record, &h) {
			continue
		}
		cache.Reset()
		where.Matches(&h, record.Stream, record.Stamp, &cache)
		findings.Note(where, &h, record.Position, &cache)
		findings.NoteSpellings(where, &h, record.Position)
	}
	return where.Refusal(&findings, true, func(p event.Position) ([]byte, string, int64) {
		record, _ := v.Journal().Get(p) // an error can do without its example
		return record.Event, record.Stream, record.Stamp
	})
}

// CheckWhere tries a subscription's new where on the events that the caller may read.
func (d *definitions) CheckWhere(s *event.Subscription) error {
	where, err := filter.ParseWhere(s.Where, time.Time{})
	if err != nil || where == nil || !d.mayDefine(core.Subscriptions, s.Name) {
		return nil // later checks report a wrong syntax and a missing permission
	}
	v := d.service.Config.Node.View()
	defer v.Close()
	q := log.Query{Stream: s.Stream, StreamPrefix: s.StreamPrefix, TypePrefix: s.Filter.Prefix["type"]}
	if typ := s.Filter.Exact["type"]; typ != "" {
		q.Types = []string{typ}
	}
	q.HideOwn = !strings.HasPrefix(s.Filter.Exact["type"]+q.TypePrefix, "edri.")
	return CheckWhere(v, q, where, func(r *log.Record, h *event.Header) bool {
		return s.Selects(h, r.Stream) && d.may(core.Right{Verb: core.Read, Object: core.Streams, Name: r.Stream})
	})
}
