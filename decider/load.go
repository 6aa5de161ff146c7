package decider

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// load reads the snapshot of a stream, and the events after it.
func (d *Decider[S, C, E]) load(ctx context.Context, r Reader, stream string) (*aggregate[S], error) {
	a, err := d.newAggregate(stream)
	if err != nil {
		return nil, err
	}
	c, isCluster := r.(cluster)
	if !isCluster {
		return a, d.read(ctx, r, a, client.Query{Stream: stream, Consistency: client.Linearizable})
	}
	saved, epoch, err := d.readSnapshot(ctx, c, stream)
	if err != nil {
		return nil, err
	}
	// A read alone would not show that the last events, or all events, were deleted.
	head, err := c.Stream(ctx, stream, client.ReadOptions{Consistency: client.Linearizable})
	if err != nil && event.CodeOf(err) != event.CodeNotFound { // the read tells a new stream from a hidden one
		return nil, err
	}
	d.restore(a, saved, head.Revision)

	q := client.Query{Stream: stream, Epoch: epoch, Consistency: client.Linearizable}
	if a.saved > 0 {
		q.From = a.Position + 1
	}
	err = d.read(ctx, c, a, q)
	if event.CodeOf(err) == event.CodeCompacted && q.From > 0 { // retention may have passed the snapshot, and yet spared the later events
		q.From = 0
		err = d.read(ctx, c, a, q)
	}
	if err == nil && a.Revision < head.Revision {
		err = a.missingEvent()
	}
	return a, err
}

// read applies the events that follow a's revision. It fails with compacted at a gap.
func (d *Decider[S, C, E]) read(ctx context.Context, c Reader, a *aggregate[S], q client.Query) error {
	ignore := func(string) {} // the revisions show whether an event is missing
	for e, err := range readEvents(ctx, c, q, ignore) {
		if err != nil {
			return err
		}
		if e.Revision > a.Revision+1 {
			return a.missingEvent()
		}
		if e.Revision <= a.Revision {
			continue
		}
		if err := d.apply(a, e.Event); err != nil {
			return err
		}
		a.Position = e.Position
		a.ids.note(e)
	}
	return nil
}

func (a *aggregate[S]) missingEvent() error {
	return event.Errorf(event.CodeCompacted, "stream %q cannot be loaded: its revision %d was deleted", a.stream, a.Revision+1)
}
