package decider

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

const defaultSource = "/edri/client"

// Decider has the rules of one kind of aggregate. S is the type of its state, C of its commands, and E of its events.
// C and E are usually interfaces. A Decider keeps no state, so goroutines may share it.
type Decider[S, C, E any] struct {
	// Events are all event types that a stream may have, each with a Go type of its own. Any other event is an error.
	Events []schema.Type
	// Initial returns the state before the first event. Default: the zero S. If it returns a shared map, slice or
	// pointer, and Evolve or Decide changes that, all calls fail with invalid.
	Initial func() S
	// Evolve returns the state after an event. It may change the state that it gets.
	Evolve func(state S, e E) S
	// Decide returns the events of a command, or refuses it with an error. It may be called several times for one
	// command. It must depend on nothing but its arguments. If it changes the state, the change is discarded, which
	// costs a second load.
	Decide func(state S, command C) ([]E, error)
	// Snapshots names the bucket in which the state of each stream is saved every 100 events, as JSON. A missing bucket
	// is created. Each build of the program computes its own snapshots. Default: no snapshots.
	Snapshots string
	// Source is the source of the events. Default: that of the handler or step, and "/edri/client" in Execute.
	Source string
}

// Aggregate is the result of the events of a stream, including those of the command that was just decided.
type Aggregate[S any] struct {
	// State is the state after the last event.
	State S
	// Revision is the revision of the last event, or 0.
	Revision event.Revision
	// Position is a position that includes all stored events of the aggregate, as for Client.WaitHandled.
	Position event.Position
	// Duplicate is true if the command was not decided, because its id had already taken effect.
	Duplicate bool
}

// Load returns an aggregate with all events that were acknowledged before the call. It fails with compacted if an
// event that it needs was deleted.
func (d *Decider[S, C, E]) Load(ctx context.Context, c Reader, stream string) (Aggregate[S], error) {
	a, err := d.load(seen.Begin(ctx), c, stream, loadOptions{until: latest})
	if err != nil {
		return Aggregate[S]{}, err
	}
	return a.Aggregate, nil
}

// Execute decides a command, and appends all its events or none. After a conflict with another writer it starts
// again, until ctx ends. It returns an error of Decide unchanged.
//
// A command with an id takes effect once in its stream, so you may repeat the call after any error. The same id with
// another command fails with id_conflict. An id that has led to no events is not stored. Pass "" for no id.
func (d *Decider[S, C, E]) Execute(ctx context.Context, c *client.Client, stream, id string, command C, options ...Options) (Aggregate[S], error) {
	r, err := newRequest(stream, id, command, options)
	if err != nil {
		return Aggregate[S]{}, err
	}
	pauses := timing.Backoff{First: 2 * time.Millisecond, Max: 250 * time.Millisecond}
	for {
		loading, writing := r.contexts(ctx)
		a, err := d.prepare(loading, c, nil, r, true)
		if err == nil {
			err = a.commit(writing, c, cmp.Or(d.Source, defaultSource))
			if r.hasCallersRevision() && causeOf(err) == event.CodeEpochChanged {
				return Aggregate[S]{}, err
			}
		}
		if err == nil {
			if len(a.appends) > 0 {
				a.saveDueSnapshot(loading)
			}
			return a.Aggregate, nil
		}
		if !isOutdated(err) || timing.Sleep(ctx, timing.Jitter(pauses.Next())) != nil {
			return Aggregate[S]{}, unwrapRefusal(err)
		}
	}
}

// Prepare is Execute for a handler or a step. It adds the events to the effects, which edri commits with the
// acknowledgement or the result. The state includes the stream's events that are already in the effects. No other
// goroutine may use the effects meanwhile.
//
// After a conflict with another writer, edri calls the handler or the step again with the same effect id, until its
// timeout. That uses up no attempt. An at-most-once step fails instead, so call Execute there.
func (d *Decider[S, C, E]) Prepare(ctx context.Context, c Reader, effects *managers.Effects, stream, id string, command C, options ...Options) (Aggregate[S], error) {
	r, err := newRequest(stream, id, command, options)
	if err != nil {
		return Aggregate[S]{}, err
	}
	loading, _ := r.contexts(ctx)
	a, err := d.prepare(loading, c, effects.Appends, r, false)
	if err != nil {
		return Aggregate[S]{}, unwrapRefusal(err)
	}
	effects.Appends = append(effects.Appends, a.appends...)
	return a.Aggregate, nil
}

// refusal marks the refusal of a command, so that no code in it is taken for a conflict.
type refusal struct{ err error }

func (r refusal) Error() string { return r.err.Error() }

func unwrapRefusal(err error) error {
	if r, ok := err.(refusal); ok {
		return r.err
	}
	return err
}

// isOutdated reports whether another writer or a restore has changed the stream since it was loaded.
func isOutdated(err error) bool {
	code := causeOf(err)
	return code == event.CodeRevisionConflict || code == event.CodeEpochChanged
}

// causeOf returns the code of an error, or that of its first failed operation.
func causeOf(err error) event.Code {
	if e := event.AsError(err); e != nil && len(e.Violations) > 0 {
		return e.Violations[0].Err.Code
	}
	return event.CodeOf(err)
}
