package decider

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// aggregate is an Aggregate while it is loaded and changed.
type aggregate[S any] struct {
	Aggregate[S]
	stream string
	saved  event.Revision // of the snapshot, or 0
	ids    commandIDs

	// These writes are decided, and not yet committed.
	appends []managers.Append
	keys    []managers.KeyChange
}

// prepare loads a stream and decides a command, unless its id has taken effect. pending are the appends that will be
// committed with the command's events.
func (d *Decider[S, C, E]) prepare(ctx context.Context, c Reader, pending []managers.Append, stream, id string, command C) (*aggregate[S], error) {
	stamp, err := identify(id, command)
	if err != nil {
		return nil, err
	}
	a, err := d.load(ctx, c, stream)
	if err != nil {
		return nil, err
	}
	stored := a.Revision
	if err := d.applyPending(a, pending); err != nil {
		return nil, err
	}
	a.Duplicate, err = a.ids.has(ctx, c, stream, d.typeNames(), stamp)
	if err != nil || a.Duplicate {
		return a, err
	}
	var snapshot []byte
	if d.Snapshots != "" && a.Revision == stored && a.Revision >= a.saved+snapshotEvery {
		if snapshot, err = d.encodeSnapshot(a); err != nil {
			return nil, err
		}
	}
	if _, err := d.decide(a, stamp, command); err != nil {
		return nil, err
	}
	if snapshot != nil && len(a.appends) > 0 { // the appends' condition protects the snapshot too
		a.keys = []managers.KeyChange{{Bucket: d.Snapshots, Key: stream, Value: snapshot, ContentType: contentJSON}}
	}
	return a, nil
}

// applyPending applies the events that a handler or a step has already added to the stream.
func (d *Decider[S, C, E]) applyPending(a *aggregate[S], pending []managers.Append) error {
	for _, each := range pending {
		if each.Stream != a.stream || each.IsDelayed() {
			continue
		}
		if each.Expected >= 0 && each.Expected != event.Expected(a.Revision) { // the commit would fail
			return event.RevisionConflict(a.stream, each.Expected, a.Revision)
		}
		if err := d.apply(a, each.Event); err != nil {
			return err
		}
		a.ids.note(event.Recorded{Event: each.Event})
	}
	return nil
}

// decide adds the events of a command to a, and returns them.
func (d *Decider[S, C, E]) decide(a *aggregate[S], stamp commandID, command C) ([]E, error) {
	events, err := d.Decide(a.State, command)
	if err != nil {
		return nil, refusal{err}
	}
	return events, d.add(a, stamp, events)
}

// add applies new events as a later load will see them. So no event is stored that a load would fail on.
func (d *Decider[S, C, E]) add(a *aggregate[S], stamp commandID, events []E) error {
	for _, data := range events {
		e, err := d.encode(data)
		if err != nil {
			return err
		}
		e.Subject, e.Extensions = stamp.ID, stamp.attributes()
		a.appends = append(a.appends, managers.Append{Stream: a.stream, Expected: event.Expected(a.Revision), Event: e})
		if err := d.apply(a, e); err != nil {
			return err
		}
	}
	return nil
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
	for _, k := range a.keys {
		ops = append(ops, client.PutKeyOp(k.Bucket, k.Key, k.Value, client.PutOptions{ContentType: k.ContentType}))
	}
	done, err := c.Commit(ctx, ops...)
	if err == nil {
		a.Position = done.Position
	}
	return err
}
