package decider

import (
	"context"
	"maps"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// aggregate is an Aggregate while it is loaded and changed.
type aggregate[S any] struct {
	Aggregate[S]
	stream string
	ids    commandIDs

	key   *snapshotKey   // nil if no snapshot may be stored
	saved event.Revision // of the snapshot from which the load began, or 0
	due   *snapshot      // may be stored once an event follows it

	appends []managers.Append // decided, and not yet committed
}

// prepare loads a stream and decides a command, unless its id has taken effect. pending are the appends that will be
// committed with the command's events. commits says that the caller commits them, and then stores a due snapshot.
func (d *Decider[S, C, E]) prepare(ctx context.Context, c Reader, pending []managers.Append, r request[C], commits bool) (*aggregate[S], error) {
	pending = slices.DeleteFunc(slices.Clone(pending), func(each managers.Append) bool { return each.Stream != r.stream || each.IsDelayed() })
	a, err := d.load(ctx, c, r.stream, loadOptions{until: decidedAt(pending), savesAny: !commits})
	if err != nil {
		return nil, err
	}
	stored := a.Revision
	if err := d.applyPending(a, pending); err != nil {
		return nil, err
	}
	a.Duplicate, err = a.ids.has(ctx, c, r.stream, d.typeNames(), r.id)
	if err != nil || a.Duplicate {
		return a, err
	}
	if r.expected != nil && *r.expected != a.Revision {
		return nil, refusal{event.RevisionConflict(r.stream, event.Expected(*r.expected), a.Revision)}
	}
	if commits {
		d.takeDueSnapshot(a, stored)
	}
	before := imageOf(&a.State)
	_, events, err := d.decide(a.State, r.command)
	if err != nil {
		return nil, err
	}
	if imageOf(&a.State) != before { // only Evolve may change the state that counts
		again, err := d.load(ctx, c, r.stream, loadOptions{until: stored})
		if err != nil {
			return nil, err
		}
		if err := d.applyPending(again, pending); err != nil {
			return nil, err
		}
		a.Aggregate = again.Aggregate
	}
	return a, d.add(a, r, events)
}

// decidedAt returns the stored revision from which the pending events were decided, or else latest. A further command
// must see that revision too. If another writer has passed it, the commit fails, and that uses up no attempt.
func decidedAt(pending []managers.Append) event.Revision {
	first := slices.IndexFunc(pending, func(each managers.Append) bool { return each.Expected >= 0 })
	if first < 0 || pending[first].Expected < event.Expected(first) {
		return latest
	}
	if _, isDecided := pending[first].Event.Extensions[event.AttrDecided]; !isDecided {
		return latest
	}
	return event.Revision(pending[first].Expected) - event.Revision(first)
}

// applyPending applies the events that a handler or a step has already added to the stream.
func (d *Decider[S, C, E]) applyPending(a *aggregate[S], pending []managers.Append) error {
	return d.guardInitial(func() error {
		for _, each := range pending {
			if each.Expected >= 0 && each.Expected != event.Expected(a.Revision) { // the commit would fail
				return event.RevisionConflict(a.stream, each.Expected, a.Revision)
			}
			if err := d.apply(a, each.Event); err != nil {
				return err
			}
			a.ids.note(event.Recorded{Event: each.Event})
		}
		return nil
	})
}

// decide returns the events of a command. It encodes all of them at once, because they may refer to parts of the state.
func (d *Decider[S, C, E]) decide(state S, command C) (decided []E, encoded []event.Event, err error) {
	err = d.guardInitial(func() (err error) {
		if decided, err = d.Decide(state, command); err != nil {
			return refusal{err}
		}
		encoded, err = d.encodeAll(decided)
		return err
	})
	return decided, encoded, err
}

// add applies new events as a later load will see them. So no event is stored that a load would fail on.
func (d *Decider[S, C, E]) add(a *aggregate[S], r request[C], events []event.Event) error {
	return d.guardInitial(func() error {
		for _, e := range events {
			e.Subject, e.Extensions = r.id.ID, maps.Clone(r.attributes)
			a.appends = append(a.appends, managers.Append{Stream: a.stream, Expected: event.Expected(a.Revision), Event: e})
			if err := d.apply(a, e); err != nil {
				return err
			}
		}
		return nil
	})
}

func (a *aggregate[S]) commit(ctx context.Context, c *client.Client, source string) error {
	if len(a.appends) == 0 {
		return nil
	}
	var ops []client.Op
	for _, each := range a.appends {
		each.Event.Source = source
		ops = append(ops, client.AppendOp(each.Stream, each.Expected, each.Event))
	}
	done, err := c.Commit(ctx, ops...)
	if err != nil {
		return err
	}
	a.Position = done.Position
	return nil
}
