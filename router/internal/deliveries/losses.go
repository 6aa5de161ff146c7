package deliveries

import (
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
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

// releasedEvents returns the events that a release takes from a subscription. They are the given pending events, and
// the matching events in (cursor, to].
func releasedEvents(o *routerop.Release, pending []event.Position, cursor, to event.Position) (lost core.Lost) {
	for _, p := range pending {
		if !slices.Contains(o.Gone, p) {
			lost.Events++
			lost.Positions.Add(p, p)
		}
	}
	ahead := o.Ahead
	if ahead == nil {
		// The leader has proposed the release just before the feature level rose, and has not counted the events.
		ahead = &core.Lost{More: true, Positions: core.Ranges{{From: cursor + 1, To: to}}}
	}
	if part := ahead.Within(cursor+1, to); len(part.Positions) > 0 {
		lost.Add(part)
	}
	return lost
}

// pinNameBytes is the length of the first part of a core.Loss.Key. That part names the row with which a subscription
// protects its events from retention (a pin). The rest of the key is the subscription's name.
const pinNameBytes = 9

// TellLoss implements core.StateMachine.Lose. It runs when a deletion removes events that a subscription still needed,
// and only records and reports that loss. The leader skips the deleted events when it finds them gone, and a member
// that already has one may still acknowledge it.
func TellLoss(tx *core.Tx, d core.Deletion, l core.Loss) error {
	if len(l.Key) <= pinNameBytes {
		return core.ErrUndecodable
	}
	letters, number, name := l.Key[0] == rows.KindDead, binary.BigEndian.Uint64(l.Key[1:]), l.Key[pinNameBytes:]
	row, err := tx.Get(rows.SubscriptionKey(name))
	if row == nil || err != nil {
		return err
	}
	sub, err := rows.ParseSubscription(row)
	if err != nil || letters && number != sub.ID || !letters && number != sub.Generation {
		return err
	}
	config, err := subconfig.Applied(name, sub.Config)
	if err != nil {
		return err
	}
	g, _, err := rows.GetProgress(tx, sub.Generation)
	if err != nil {
		return err
	}
	counted, pending, lost := "dead", uint64(0), l.Lost()
	if !letters {
		list, end, err := rows.PendingBetween(tx, sub.Generation, l.From, l.To+1, routerop.MaxRelease)
		if err != nil || len(list) == 0 && end > l.To && g.Cursor >= l.To {
			return err // The subscription has handled the events meanwhile.
		}
		counted, pending = "events", min(uint64(len(list)), l.Events)
		lost = stillNeeded(lost, list, end, g.Cursor)
		if g.ExpectLateAcks(tx, l.To) {
			rows.PutProgress(tx, sub.Generation, &g)
		}
		tx.Note(note.Deleted{Generation: sub.Generation})
	}
	if err := recordLoss(tx, sub.ID, &config, d.By, letters, lost); err != nil {
		return err
	}
	data := new(jsonwrite.Object).String("subscription", config.Name).String("generation", strconv.FormatUint(sub.Generation, 10)).
		String("from", l.From.String()).String("to", l.To.String()).String("cursor", g.Cursor.String()).
		JSON("pending", strconv.AppendUint(nil, pending, 10)).String("by", string(d.By)).
		String("stream", d.Stream).String("streamPrefix", d.StreamPrefix).String("typePrefix", d.TypePrefix).
		JSON(counted, strconv.AppendUint(nil, l.Events, 10))
	if l.More {
		data.JSON("more", []byte("true"))
	}
	return announce(tx, &config, rows.LostType, data.Done())
}
