package owners

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows/engine"
)

// orphans returns the owner's dead-letter reports, requests and responses that the other searches miss. They are in shared
// streams, and a rule or a purge has deleted the owner's events that led to them.
func (s *Scope) orphans(v *core.View) ([]event.Position, error) {
	streams := []string{s.Owner, scheduleStreamPrefix + s.Owner, event.RunStreamPrefix + s.Owner, runoutput.StreamPrefix + s.Owner}
	reports, err := v.DependentsOf(core.Related{Streams: streams})
	if err != nil {
		return nil, err
	}
	requests, err := engine.OrphanedRequests(v, s.Owner)
	return slices.Concat(reports, requests), err
}
