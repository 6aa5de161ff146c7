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

// prepare loads a stream and decides the commands, unless their id has taken effect.
func (d *Decider[S, C, E]) prepare(ctx context.Context, c *client.Client, stream, id string, commands []C) (*aggregate[S], error) {
	stamp, err := identify(id, commands)
	if err != nil {
		return nil, err
	}
	a, err := d.load(ctx, c, stream)
	if err != nil {
		return nil, err
	}
	a.Duplicate, err = a.ids.has(ctx, c, stream, stamp)
	if err != nil || a.Duplicate {
		return a, err
	}
	var snapshot []byte
	if d.Snapshots != "" && a.Revision >= a.saved+snapshotEvery {
		if snapshot, err = d.encodeSnapshot(a); err != nil {
			return nil, err
		}
	}
	if _, err := d.decide(a, stamp, commands); err != nil {
		return nil, err
	}
	if snapshot != nil && len(a.appends) > 0 { // the appends' condition protects the snapshot too
		a.keys = []managers.KeyChange{{Bucket: d.Snapshots, Key: stream, Value: snapshot, ContentType: contentJSON}}
	}
	return a, nil
}

// decide adds the events of the commands to a, and returns them.
func (d *Decider[S, C, E]) decide(a *aggregate[S], stamp commandID, commands []C) (all []E, _ error) {
	for _, command := range commands {
		events, err := d.Decide(a.State, command)
		if err != nil {
			return nil, refusal{err}
		}
		if err := d.add(a, stamp, events); err != nil {
			return nil, err
		}
		all = append(all, events...)
	}
	return all, nil
}

// add applies new events as a later load will see them. So no event is stored that a load would fail on.
func (d *Decider[S, C, E]) add(a *aggregate[S], stamp commandID, events []E) error {
	for _, data := range events {
		e, err := d.encode(data)
		if err != nil {
			return err
		}
		e.Extensions = stamp.attributes()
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
