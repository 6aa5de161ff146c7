package connector

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/links"
)

// A want is one filter of a link. It selects the events that match a type pattern, and that were committed at or after
// a start time.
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

// selection is the filter for the events that a link copies to one cluster.
type selection struct {
	wants        []want
	streamPrefix string
	destination  event.Epoch // the cluster's id
}

// chooses reports whether the link copies the event r, whose parsed header is h.
func (s *selection) chooses(r *log.Record, h *event.Header) bool {
	return s.admits(r.Stream, h) && s.wantsType(h.Type, r.Stamp) && links.MayReach(r.Origin, s.destination)
}

// admits reports whether an event is in one of the selected streams, and is of a kind that links copy (see
// links.IsCopied).
func (s *selection) admits(stream string, h *event.Header) bool {
	return links.IsCopied(stream, h) && strings.HasPrefix(stream, s.streamPrefix)
}

func (s *selection) wantsType(typ []byte, stamp int64) bool {
	for _, w := range s.wants {
		if stamp >= w.since && links.MatchesType(w.pattern, typ) {
			return true
		}
	}
	return false
}

// query returns a journal query that finds all events that the link copies. It may find other events too, so the caller
// must filter the results.
func (s *selection) query() log.Query { return links.QueryOf(s.streamPrefix, s.patterns()) }

func (s *selection) patterns() []string {
	patterns := make([]string, len(s.wants))
	for i, w := range s.wants {
		patterns[i] = w.pattern
	}
	return patterns
}
