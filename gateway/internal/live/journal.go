package live

import (
	"cmp"
	"context"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

// maxRead is how many events are read of a channel at a time.
const maxRead = 1000

// journal reads events that the hub no longer has in memory.
type journal struct {
	client *client.Client
	slots  slots
}

// read returns messages of the channels' events after one place, up to another at most, and the
// position up to which they are all. No slot is held while a client takes them.
func (j *journal) read(ctx context.Context, channels []Channel, after, to ID) ([]byte, event.Position, error) {
	free, err := j.slots.take(ctx)
	if err != nil {
		return nil, after.Position, err
	}
	defer free()
	upTo := to.Position
	var all []event.Recorded
	for _, c := range channels {
		events, read, err := j.readChannel(ctx, c, after, to)
		if err != nil {
			return nil, after.Position, err
		}
		upTo = min(upTo, read)
		all = append(all, events...)
	}
	slices.SortFunc(all, func(a, b event.Recorded) int { return cmp.Compare(a.Position, b.Position) })
	var b []byte
	last := after.Position
	for _, e := range all {
		if e.Position > last && e.Position <= upTo { // once, if it is of two channels
			b = sse.AppendEvent(b, sse.ID{Epoch: to.Epoch, Position: e.Position}, &e)
			last = e.Position
		}
	}
	return b, upTo, nil
}

// start returns the place before the oldest remaining event of the channels, or now if that is earlier.
func (j *journal) start(ctx context.Context, channels []Channel, now ID) (ID, error) {
	free, err := j.slots.take(ctx)
	if err != nil {
		return ID{}, err
	}
	defer free()
	at := now
	for _, c := range channels {
		q := c.query()
		q.Consistency = client.AllowStale
		q.Epoch, q.MinPosition, q.Limit = now.Epoch, now.Position, 1
		for e, err := range j.client.Read(ctx, q) {
			if err != nil {
				return ID{}, err
			}
			at.Position = min(at.Position, e.Position-1)
		}
	}
	return at, nil
}

// readChannel returns events of a channel, and the position up to which they are all.
func (j *journal) readChannel(ctx context.Context, c Channel, after, to ID) ([]event.Recorded, event.Position, error) {
	q := c.query()
	q.Consistency = client.AllowStale
	q.Epoch, q.From, q.To, q.MinPosition = to.Epoch, after.Position+1, to.Position, to.Position
	q.Limit = maxRead
	r := j.client.OpenRead(ctx, q)
	defer r.Close()
	var events []event.Recorded
	for n, bytes := 1, 0; r.Next(); n++ {
		e := r.Event()
		if c.selects(pathOf(&e)) {
			events = append(events, e)
			bytes += len(e.Data)
		}
		if bytes > chunkBytes || n == maxRead {
			return events, e.Position, nil
		}
	}
	return events, to.Position, r.Err()
}
