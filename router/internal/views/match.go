package views

import (
	"bytes"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// Matches reports whether a subscription selects an event. The caller must reset the cache between different events.
func Matches(s *Subscription, h *event.Header, stream string, stamp int64, cache *filter.Cache) bool {
	return PassesFilter(s, h, stream) && s.Where.Matches(h, stream, stamp, cache)
}

// PassesFilter is like Matches, but ignores the where condition. Events that edri creates, such as dead letters, pass
// only if the filter names their type. Otherwise a handler could trigger itself in an endless loop.
func PassesFilter(s *Subscription, h *event.Header, stream string) bool {
	if prefix := reserved(h.Type); prefix != "" && !subconfig.NamesTypePrefix(&s.Config.Filter, prefix) {
		return false
	}
	return s.Config.Selects(h, stream)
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

// Selects reports whether a subscription selects a journal record. Unlike Matches, it resets the cache itself.
func Selects(s *Subscription, rec log.Record, cache *filter.Cache) (bool, error) {
	if s.Where.Excludes(rec.Event, cache) {
		return false, nil
	}
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	return err == nil && Matches(s, &h, rec.Stream, rec.Stamp, cache), err
}

// CountAhead counts the matching events beyond the subscription's cursor that a planned deletion would remove.
func CountAhead(s *core.Search, sub *Subscription, l *core.Loss) error {
	ahead := subconfig.Query(&sub.Config)
	ahead.From = sub.Cursor + 1
	var cache filter.Cache
	return s.Count(l, ahead, func(r *log.Record) (bool, error) { return Selects(sub, *r, &cache) })
}
