package links

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
)

// MatchesType reports whether an event type matches a pattern. A pattern is a whole type, or a prefix followed by *.
func MatchesType[T string | []byte](pattern string, typ T) bool {
	if begin, open := strings.CutSuffix(pattern, "*"); open {
		return len(typ) >= len(begin) && string(typ[:len(begin)]) == begin
	}
	return string(typ) == pattern
}

// IsCopied reports whether links may copy an event. They copy only plain events that users have appended, and no
// requests or responses.
func IsCopied(stream string, h *event.Header) bool {
	return (h.Kind == nil || string(h.Kind) == event.KindNotification) && !MatchesType(event.OwnTypePrefix+"*", h.Type) && !IsReserved(stream)
}

// MayReach reports whether an event may be copied to a cluster. It takes the event's origin, which lists the clusters
// that the event has come through. The check prevents loops and overly long routes.
func MayReach(from string, cluster event.Epoch) bool {
	return from == "" || origin.Links(from) < origin.MaxLinks && !origin.Passed(from, cluster)
}

// QueryOf returns a journal query for the events that match the stream prefix and one of the type patterns. The query
// may find other events too, so the caller must filter the results.
func QueryOf(streamPrefix string, patterns []string) log.Query {
	q := log.Query{StreamPrefix: streamPrefix}
	common, whole := "", true
	for i, pattern := range patterns {
		begin, open := strings.CutSuffix(pattern, "*")
		whole = whole && !open
		if i == 0 {
			common = begin
		}
		for !strings.HasPrefix(begin, common) {
			common = common[:len(common)-1]
		}
		q.Types = append(q.Types, begin)
	}
	if !whole {
		q.Types, q.TypePrefix = nil, common
	}
	return q
}
