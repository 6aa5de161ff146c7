package router

import (
	"bytes"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// matches reports whether a subscription selects an event. The caller must reset the cache between different events.
func matches(s *Subscription, h *event.Header, stream string, stamp int64, cache *filter.Cache) bool {
	return passesFilter(s, h, stream) && s.where.Matches(h, stream, stamp, cache)
}

// passesFilter is like matches, but ignores the where condition. Events that edri creates, such as dead letters, pass
// only if the filter names their type. Otherwise a handler could trigger itself in an endless loop.
func passesFilter(s *Subscription, h *event.Header, stream string) bool {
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

// selects reports whether a subscription selects a journal record. Unlike matches, it resets the cache itself.
func selects(s *Subscription, rec log.Record, cache *filter.Cache) (bool, error) {
	if s.where.Excludes(rec.Event, cache) {
		return false, nil
	}
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	return err == nil && matches(s, &h, rec.Stream, rec.Stamp, cache), err
}
