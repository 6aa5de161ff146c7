package tunnels

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// A tunnel belongs to the stream of its opening event. Purging that event also deletes the tunnel's messages, its
// handler's error and its failure reasons. The tunnel continues only if it has a handler and stores no messages (a live
// tunnel).

// losses implements core.StateMachine.Losses. It lists the tunnels that need events that are about to be deleted. A
// purge may affect any number of tunnels, so the list has a single entry with the range of their ids. purgeAll later
// processes that entry.
func losses(s *core.Search) (list []core.Loss, _ error) {
	if s.Only != nil {
		return nil, nil // no tunnel needs requests or their outcomes
	}
	after := s.From - 1
	_, hasFrames := log.Query{StreamPrefix: event.TunnelStreamPrefix, TypePrefix: event.OwnTypePrefix}.Within(s.Query())
	if hasFrames {
		after = 0
	}
	purged := core.Loss{Key: pinName, From: s.From}
	for t, err := range List(s.View, after) {
		if err != nil {
			return nil, err
		}
		if t.ID > s.To {
			break
		}
		if t.Stream == s.Stream {
			purged.To = t.ID
		}
		if !t.Kept && (t.State == stateEnded || t.State == stateAttached && s.By == core.ByPurge) {
			continue
		}
		l, err := t.loss(s, hasFrames)
		if err != nil {
			return nil, err
		}
		if l.Events > 0 {
			list = append(list, l)
		}
	}
	if purged.To != 0 {
		list = append(list, purged)
	}
	return list, nil
}

// loss counts how many of the tunnel's events a deletion would remove: its opening event and its stored messages. A
// caller or handler that reads a purged message gets an error (relay_kept.go).
func (t *Tunnel) loss(s *core.Search, hasFrames bool) (l core.Loss, err error) {
	if l.Owner, err = owner(s.View, core.Pin{Position: t.ID}); err != nil {
		return l, err
	}
	if err := s.CountAt(&l, t.ID); err != nil || !hasFrames {
		return l, err
	}
	own := t.writtenStreams()
	frames := log.Query{StreamPrefix: event.TunnelStreamPrefix + t.ID.String() + "/", From: t.ID}
	err = s.Count(&l, frames, func(r *log.Record) (bool, error) { return slices.Contains(own, r.Stream), nil })
	return l, err
}

// writtenStreams returns the streams that store the tunnel's messages. Each side has one stream, which is left out if
// that side wrote nothing. A stream of that name could then belong to a user, who created it before edri reserved the
// name.
func (t *Tunnel) writtenStreams() (streams []string) {
	for side := range t.sides {
		if t.sides[side].written.Frames > 0 {
			streams = append(streams, t.stream(side))
		}
	}
	return streams
}

// dependents implements core.StateMachine.Dependents. purgeAll tells nobody of the messages that it purges. So the
// messages that another reader still needs get a purge of their own first, which records the reader's loss.
func dependents(v *core.View, stream string, through event.Position) (list []core.Leftover, _ error) {
	for t, err := range List(v, 0) {
		if err != nil || t.ID > through {
			return list, err
		}
		if t.Stream != stream {
			continue
		}
		for _, messages := range t.writtenStreams() {
			purge, err := purgeIfNeeded(v, messages)
			if err != nil {
				return nil, err
			}
			list = append(list, purge...)
		}
	}
	return list, nil
}

// purgeIfNeeded returns the purge of a stream of messages, or nothing if only their tunnel needs them.
func purgeIfNeeded(v *core.View, stream string) ([]core.Leftover, error) {
	head, err := v.Stream(stream)
	if err != nil {
		return nil, err
	}
	plan, err := v.PlanPurge(stream, head.Revision+1, head.Position)
	if err != nil || !slices.ContainsFunc(plan.Losses, func(l core.Loss) bool { return l.Kind != event.KindTunnel }) {
		return nil, err
	}
	var positions []event.Position
	r := v.Journal().Read(log.Query{Stream: stream})
	defer r.Close()
	for r.Next() {
		positions = append(positions, r.Record().Position)
	}
	return []core.Leftover{plan.AsDependent(positions)}, r.Err()
}

// purgeAll implements core.StateMachine.Lose. It purges the data of all tunnels whose opening events are being purged.
func (m *machine) purgeAll(tx *core.Tx, d core.Deletion, l core.Loss) error {
	list, err := openedIn(tx, d.Stream, l.From, l.To)
	if err != nil {
		return err
	}
	for _, t := range list {
		if err := m.purge(tx, t); err != nil {
			return err
		}
	}
	return nil
}

func openedIn(tx *core.Tx, stream string, from, to event.Position) (list []*Tunnel, _ error) {
	it := tx.Scan(idKey(kindTunnel, from), idKey(kindTunnel, to+1), false)
	defer it.Close()
	for it.Next() {
		t, err := parseTunnel(it.Value())
		if err != nil {
			return nil, err
		}
		if t.Stream == stream {
			list = append(list, t)
		}
	}
	return list, it.Err()
}

func (m *machine) purge(tx *core.Tx, t *Tunnel) error {
	for _, stream := range t.writtenStreams() {
		if err := tx.PurgeWhole(stream); err != nil {
			return err
		}
	}
	t.Reason = ""
	if t.Kept || t.State == stateWaiting || t.Problem != "" || t.code != "" {
		t.Problem = ""
		t.fail(event.CodeCompacted, "the tunnel was purged with its opening event")
		if t.State != stateEnded {
			return m.end(tx, t)
		}
	}
	save(tx, t)
	return nil
}
