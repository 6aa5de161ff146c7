package router

import (
	"bytes"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
)

// matches reports whether a subscription selects an event. The caller must reset the cache between different events.
func matches(s *Subscription, h *event.Header, stream string, stamp int64, cache *filter.Cache) bool {
	return passesFilter(s, h, stream) && s.where.Matches(h, stream, stamp, cache)
}

// passesFilter is like matches, but ignores the where condition. Events that edri creates, such as dead letters, pass
// only if the filter names their type. Otherwise a handler could trigger itself in an endless loop.
func passesFilter(s *Subscription, h *event.Header, stream string) bool {
	if prefix := reserved(h.Type); prefix != "" && !namesTypePrefix(&s.Config.Filter, prefix) {
		return false
	}
	return s.Config.Selects(h, stream)
}

// parseWhere parses a subscription's `where` condition. It does not give the parser the current time, because a
// relative time would then mean something else on each leader.
func parseWhere(s *event.Subscription) (*filter.Where, error) {
	return filter.ParseWhere(s.Where, time.Time{})
}

var reservedPrefixes = [...]string{"edri.", "io.serverlessworkflow."}

// reserved returns the reserved prefix with which an event type begins, or "" if there is none.
func reserved(typ []byte) string {
	for _, prefix := range reservedPrefixes {
		if bytes.HasPrefix(typ, []byte(prefix)) {
			return prefix
		}
	}
	return ""
}

// queryOf returns an index query that finds all events of a subscription. It may find other events too.
func queryOf(s *event.Subscription) log.Query {
	q := log.Query{Stream: s.Stream, StreamPrefix: s.StreamPrefix}
	narrow(&q, &s.Filter)
	return q
}

func narrow(q *log.Query, f *event.Filter) {
	for name, field := range map[string]*string{
		"source": &q.Source, "subject": &q.Subject, event.AttrCorrelation: &q.Correlation,
	} {
		if want, ok := f.Exact[name]; ok && *field == "" {
			*field = want
		}
	}
	if want, ok := f.Exact["type"]; ok && q.Types == nil {
		q.Types = []string{want}
	}
	if want, ok := f.Prefix["type"]; ok && q.TypePrefix == "" {
		q.TypePrefix = want
	}
	for i := range f.All {
		narrow(q, &f.All[i])
	}
}

// selects reports whether a subscription selects a journal record. Unlike matches, it resets the cache itself.
func selects(s *Subscription, rec log.Record, cache *filter.Cache) (bool, error) {
	if s.where.Excludes(rec.Event, cache) {
		return false, nil
	}
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	return err == nil && matches(s, &h, rec.Stream, rec.Stamp, cache), err
}
