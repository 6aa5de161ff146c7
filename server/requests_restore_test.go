package server

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// lastEffectID sends a request with a key through a chain of three handlers, and returns the effect id of the last.
// The first handler emits the price.
func (n *linked) lastEffectID(key, eventID string, price int) string {
	n.Helper()
	last := make(chan string, 100)
	m := must[*managers.Manager](n.T)(managers.New("chain", managers.Config{}))
	managers.Handle(m, reserve, func(context.Context, managers.Delivery) (managers.Effects, error) {
		effects := managers.Emit("s", "reserved", price)
		effects.Respond(nil)
		return effects, nil
	})
	managers.Handle(m, "reserved", func(context.Context, managers.Delivery) (managers.Effects, error) {
		return managers.Emit("s", "billed", nil), nil
	})
	managers.Handle(m, "billed", func(_ context.Context, d managers.Delivery) (managers.Effects, error) {
		last <- d.EffectID()
		return managers.Effects{}, nil
	})
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = m.Run(ctx, n.Client) }) // members shows that it runs
	n.members("chain", 1)
	e := requestOf(reserve, "ann")
	e.ID = eventID
	must[event.Recorded](n.T)(n.Call(n.ctx, "orders", e, client.CallOptions{Timeout: time.Minute, Once: &client.Once{Key: key}}))
	await(n.ctx, n.T, "the last handler", func() bool { return len(last) > 0 })
	return <-last
}

func TestAKeyRepeatedAfterARestoreGivesLaterHandlersTheSameIDs(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := newLinked(t, single(t))
	n.put("s:t:1")
	backup := n.backup()
	first := n.lastEffectID("key", "", 70)
	for _, c := range []struct {
		key, eventID string
		price        int
		same         bool
	}{{"key", "", 70, true}, {"key", "chosen", 70, true}, {"key", "", 80, false}, {"other", "", 70, false}} {
		if got := restored(t, backup, "127.0.0.1:0").lastEffectID(c.key, c.eventID, c.price); (got == first) != c.same {
			t.Errorf("%+v: got %s after %s", c, got, first)
		}
	}
}
