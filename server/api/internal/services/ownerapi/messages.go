package ownerapi

import (
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/owners"
)

func timeOf(stamp int64) time.Time { return time.Unix(0, stamp) }

func erasureMessage(s *backend.Service, e *owners.Erasure) (*edriv1.OwnerErasure, error) {
	m := &edriv1.OwnerErasure{
		Owner: e.Owner, Phase: e.Phase, Blocked: e.Blocked, Counts: countsMessage(e.Counts), Unreached: unreachedMessages(e.Unreached),
		Started: e.Started, Finished: e.Finished, StartedBy: e.StartedBy, Position: uint64(e.Position),
	}
	if e.Phase == owners.PhaseDone {
		m.Receipt = uint64(e.Audited)
	}
	if e.Phase != owners.PhaseDisks {
		return m, nil
	}
	status, err := s.Config.Node.Status()
	for _, member := range status.Members {
		if member.Pulse.Erased <= e.Position {
			m.WaitingFor = append(m.WaitingFor, member.ServerID)
		}
	}
	return m, err
}

func countsMessage(c owners.Counts) *edriv1.OwnerCounts {
	return &edriv1.OwnerCounts{
		Streams: c.Streams, Events: c.Events, Keys: c.Keys, Runs: c.Runs, OpenRuns: c.OpenRuns, Histories: c.Histories,
		Schedules: c.Schedules, DelayedEvents: c.DelayedEvents, Blobs: c.Blobs, BlobBytes: c.BlobBytes,
	}
}

func unreachedMessages(places []owners.Unreached) (list []*edriv1.Unreached) {
	for _, u := range places {
		m := &edriv1.Unreached{Kind: u.Kind, Name: u.Name, Count: u.Count}
		if !u.Until.IsZero() {
			m.Until = u.Until.UnixNano()
		}
		list = append(list, m)
	}
	return list
}
