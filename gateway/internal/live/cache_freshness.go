package live

import (
	"context"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
)

// FreshTime is the longest time for which a Cache serves a value after a write has changed its data.
const FreshTime = 2 * time.Second

// Fresh returns once the hub has followed the journal to an end that was true less than 2 s
// ago. Most calls cost nothing: one of them asks the cluster for all. It fails if the hub does
// not catch up within FreshTime.
func (h *Hub) Fresh(ctx context.Context) error {
	if h.isFresh() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, FreshTime)
	defer cancel()
	free, err := h.asking.take(ctx)
	if err != nil {
		return err
	}
	defer free()
	if h.isFresh() {
		return nil
	}
	began := time.Now()
	end, err := h.lastEvent(ctx)
	if err != nil {
		return err
	}
	if err := h.Reach(ctx, end); err != nil {
		return err
	}
	h.fresh.Store(&began)
	return nil
}

func (h *Hub) isFresh() bool {
	at := h.fresh.Load()
	return at != nil && time.Since(*at) < FreshTime
}

// lastEvent asks the cluster for the place of the last event that was acknowledged to anyone, even a hidden one.
func (h *Hub) lastEvent(ctx context.Context) (ID, error) {
	now, err := h.Now(ctx)
	if err != nil {
		return ID{}, err
	}
	return h.lastEventOf(ctx, now.Epoch)
}

func (h *Hub) lastEventOf(ctx context.Context, epoch event.Epoch) (ID, error) {
	last := ID{Epoch: epoch}
	r := h.cfg.Client.OpenRead(ctx, client.Query{Stream: readrights.EmptyStream, Epoch: epoch, Consistency: client.Linearizable})
	defer r.Close()
	r.OnProgress(func(at event.Position) { last.Position = at })
	for r.Next() {
	}
	return last, r.Err()
}
