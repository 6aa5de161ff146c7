package decider

import (
	"cmp"
	"context"
	"math"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// latest stands for a stream's last revision.
const latest = event.Revision(math.MaxUint64)

type loadOptions struct {
	until event.Revision // the last revision to apply, or latest
	// savesAny makes the load store any snapshot that is due. Otherwise it stores only a rebuilt one.
	savesAny bool
}

// load reads a snapshot of a stream, and the events after it.
func (d *Decider[S, C, E]) load(ctx context.Context, r Reader, stream string, o loadOptions) (*aggregate[S], error) {
	a, err := d.newAggregate(stream)
	if err != nil {
		return nil, err
	}
	c, isCluster := r.(cluster)
	if !isCluster {
		return a, d.read(ctx, r, a, client.Query{Stream: stream, Consistency: client.Linearizable}, o.until, 0)
	}
	key, err := readSnapshotKey(ctx, c, d.Snapshots, stream)
	if err != nil {
		return nil, err
	}
	// A read alone would not show that the last events, or all events, were deleted.
	head, err := c.Stream(ctx, stream, client.ReadOptions{Consistency: client.Linearizable})
	if err != nil && event.CodeOf(err) != event.CodeNotFound { // the read tells a new stream from a hidden one
		return nil, err
	}
	var firstGap error
	for _, start := range d.starts(key) {
		a := &aggregate[S]{Aggregate: Aggregate[S]{State: d.initial()}, stream: stream}
		if start != nil && (start.Revision >= head.Revision || start.Revision > o.until || !d.restore(a, start)) {
			continue
		}
		if key.isUsable && o.until == latest {
			a.key = key
		}
		var saveBefore event.Revision
		if o.savesAny || start == nil && len(key.snapshots) > 0 {
			saveBefore = head.Revision
		}
		err = d.catchUp(ctx, c, a, key.epoch, o.until, saveBefore)
		if err == nil && a.Revision < min(head.Revision, o.until) {
			err = a.missingEvent()
		}
		if err == nil {
			a.saveDueSnapshot(ctx)
		}
		if event.CodeOf(err) != event.CodeCompacted {
			return a, err
		}
		firstGap = cmp.Or(firstGap, err)
	}
	return nil, firstGap
}

// catchUp reads the events of an epoch that follow a's snapshot.
func (d *Decider[S, C, E]) catchUp(ctx context.Context, c Reader, a *aggregate[S], epoch event.Epoch, until, saveBefore event.Revision) error {
	q := client.Query{Stream: a.stream, Epoch: epoch, Consistency: client.Linearizable}
	if a.saved > 0 {
		q.From = a.Position + 1
	}
	err := d.read(ctx, c, a, q, until, saveBefore)
	if event.CodeOf(err) == event.CodeCompacted && q.From > 0 { // retention may have passed the snapshot, and yet spared the later events
		q.From = 0
		err = d.read(ctx, c, a, q, until, saveBefore)
	}
	return err
}

// read applies the events that follow a's revision. It fails with compacted at a gap. It takes a due snapshot before
// the event with the revision saveBefore.
func (d *Decider[S, C, E]) read(ctx context.Context, c Reader, a *aggregate[S], q client.Query, until, saveBefore event.Revision) error {
	ignore := func(string) {} // the revisions show whether an event is missing
	return d.guardInitial(func() error {
		for e, err := range readEvents(ctx, c, q, ignore) {
			switch {
			case a.Revision >= until:
				return nil
			case err != nil:
				return err
			case e.Revision > a.Revision+1:
				return a.missingEvent()
			case e.Revision <= a.Revision:
				continue
			case e.Revision == saveBefore:
				d.takeDueSnapshot(a, saveBefore)
			}
			if err := d.apply(a, e.Event); err != nil {
				return err
			}
			a.Position = e.Position
			a.ids.note(e)
		}
		return nil
	})
}

func (a *aggregate[S]) missingEvent() error {
	return event.Errorf(event.CodeCompacted, "stream %q cannot be loaded: its revision %d was deleted", a.stream, a.Revision+1)
}
