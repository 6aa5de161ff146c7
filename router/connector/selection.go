package connector

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/links"
)

// want chooses the events of a pattern that have at least a stamp; 0: any.
type want struct {
	pattern string
	since   int64
}

func wantsOf(patterns []string) (wants []want) {
	for _, p := range patterns {
		wants = append(wants, want{pattern: p})
	}
	return wants
}

func matchesType[T string | []byte](pattern string, typ T) bool {
	if begin, open := strings.CutSuffix(pattern, "*"); open {
		return len(typ) >= len(begin) && string(typ[:len(begin)]) == begin
	}
	return string(typ) == pattern
}

// selection chooses the events that go to one cluster.
type selection struct {
	wants        []want
	streamPrefix string
	destination  event.Epoch // the cluster's id
}

// chooses reports whether a record with a header goes to the destination.
func (s *selection) chooses(r *log.Record, h *event.Header) bool {
	return s.admits(r.Stream, h) && s.wantsType(h.Type, r.Stamp) &&
		(r.Origin == "" || origin.Links(r.Origin) < origin.MaxLinks && !origin.Passed(r.Origin, s.destination))
}

// admits reports whether an event is a notification of users, in one of the chosen streams.
func (s *selection) admits(stream string, h *event.Header) bool {
	return (h.Kind == nil || string(h.Kind) == event.KindNotification) && !matchesType(event.OwnTypePrefix+"*", h.Type) &&
		strings.HasPrefix(stream, s.streamPrefix) && !links.IsReserved(stream)
}

func (s *selection) wantsType(typ []byte, stamp int64) bool {
	for _, w := range s.wants {
		if stamp >= w.since && matchesType(w.pattern, typ) {
			return true
		}
	}
	return false
}

// query returns a query that finds all chosen events, and few others.
func (s *selection) query() log.Query {
	q := log.Query{StreamPrefix: s.streamPrefix}
	common, whole := "", true
	for i, w := range s.wants {
		begin, open := strings.CutSuffix(w.pattern, "*")
		if whole = whole && !open; i == 0 {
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
