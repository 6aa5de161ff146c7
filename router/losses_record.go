package router

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// A subscription's losses are stored under its name (core.Tx.RecordLoss). So they outlast a seek and a deletion.

// alarmsOnLoss reports whether a subscription raises an alarm if retention deletes events that it still needs. The
// config must have its defaults. A subscription without OnLoss that has its own limits has chosen to lose events.
func alarmsOnLoss(config *event.Subscription) bool {
	if config.OnLoss != "" {
		return config.OnLoss == event.OnLossAlarm
	}
	return config.MaxHoldAge == event.DefaultMaxHoldAge && config.MaxHoldBytes == event.DefaultMaxHoldBytes
}

func recordLoss(tx *core.Tx, id uint64, config *event.Subscription, by core.Cause, dead bool, lost core.Lost) error {
	return tx.RecordLoss(config.Name, core.RecordedLoss{Lost: lost, Reader: id, By: by, Dead: dead, Alarm: alarmsOnLoss(config)})
}

// stillNeeded drops from a loss the events that the subscription has finished since the loss was counted. The list has
// its pending events before the position end.
func stillNeeded(counted core.Lost, pending []event.Position, end, cursor event.Position) core.Lost {
	lost := core.Lost{More: counted.More}
	for _, p := range pending {
		lost.Positions.AddAll(counted.Positions.Within(p, p))
	}
	lost.Positions.AddAll(counted.Positions.Within(min(end, cursor+1), event.FirstUnrecorded))
	lost.Events = min(counted.Events, lost.Positions.Size())
	return lost
}

// expectLateAcks notes that events up to a position are recorded as lost, and reports whether g has changed. An
// acknowledgement of such an event retracts its loss. A member may already have the event. Or retention has kept the
// event for another reader, and a seek brings it back.
func (g *progress) expectLateAcks(tx *core.Tx, to event.Position) bool {
	if tx.Feature() < feature.RecordedLosses || to <= g.lastLost {
		return false
	}
	g.lastLost = to
	return true
}

// releasedEvents returns the events that a release takes from a subscription. They are the given pending events, and
// the matching events in (cursor, to].
func releasedEvents(o *releaseOp, pending []event.Position, cursor, to event.Position) (lost core.Lost) {
	for _, p := range pending {
		if !slices.Contains(o.gone, p) {
			lost.Events++
			lost.Positions.Add(p, p)
		}
	}
	ahead := o.ahead
	if ahead == nil {
		// The leader has proposed the release just before the feature level rose, and has not counted the events.
		ahead = &core.Lost{More: true, Positions: core.Ranges{{From: cursor + 1, To: to}}}
	}
	if part := ahead.Within(cursor+1, to); len(part.Positions) > 0 {
		lost.Add(part)
	}
	return lost
}

// lastLostOf returns a subscription's newest lost positions up to a position, newest first. It leaves out the losses of
// an earlier subscription with the same name, and the events that the filter no longer selects.
func lastLostOf(v *core.View, s *Subscription, to event.Position, most int) ([]event.Position, error) {
	var lost core.Ranges
	for list, err := range v.RecordedLosses(core.LossQuery{Object: core.Subscriptions, Name: s.Config.Name}) {
		if err != nil {
			return nil, err
		}
		for _, l := range list.Losses {
			if l.Reader == s.ID && l.By != core.ByFilter {
				lost.AddAll(l.Positions.Within(0, to))
			}
		}
	}
	return lost.Newest(most), nil
}
