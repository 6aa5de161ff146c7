package server

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestALateResponseCrossesALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	shop, bank := c[0], c[1]
	var begun sync.Map
	goOn := make(chan struct{})
	bank.handles("bank", reserve, func(ctx context.Context, d managers.Delivery) error {
		begun.Store(d.ID, true)
		select {
		case <-goOn:
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	wire := shop.linkOver("l", bank, client.LinkConfig{Ask: stock})
	shop.members("edri.ask.l", 1)
	var late []event.Position // one without a key, and one with
	for try := 1; len(late) < 2; try++ {
		id, options := fmt.Sprint("q", try), client.CallOptions{Timeout: time.Duration(try) * 300 * time.Millisecond}
		if len(late) == 1 {
			options.Once = &client.Once{Key: id}
		}
		p := must[event.Position](t)(shop.Send(shop.ctx, id, requestOf(reserve, id), options))
		_, err := shop.Attach(shop.ctx, p)
		codeIs(t, id, err, event.CodeDeadlineExceeded)
		if _, ok := begun.Load(id); ok {
			late = append(late, p)
		}
	}
	wire.Set(line.Fault{Cut: true})
	close(goOn)
	await(shop.ctx, t, "the effects", func() bool { return len(effects(bank)) >= 2 })
	wire.Set(line.Fault{})
	for _, p := range late {
		await(shop.ctx, t, "the late response", func() bool {
			response, _ := shop.Attach(shop.ctx, p)
			return string(response.Data) == "bank"
		})
	}
}

// responseEffectIDs makes requests over a new link, and returns the effect ids of a subscriber to their responses.
// The request "keyed" has an idempotency key, and a new event id each time.
func (n *linked) responseEffectIDs(bank *linked, requests ...string) map[string]string {
	n.Helper()
	seen := make(chan string, 100)
	m := must[*managers.Manager](n.T)(managers.New("audit", managers.Config{}))
	managers.Handle(m, reserve+".response", func(_ context.Context, d managers.Delivery) (managers.Effects, error) {
		seen <- d.EffectID()
		return managers.Effects{}, nil
	})
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = m.Run(ctx, n.Client) }) // members shows that it runs
	n.members("audit", 1)
	bank.handles("bank", reserve, nil)
	n.link("l", bank, client.LinkConfig{Ask: stock, As: "l"})
	n.members("edri.ask.l", 1)
	got := map[string]string{}
	for _, id := range requests {
		e, options := requestOf(reserve, id), client.CallOptions{Timeout: time.Minute}
		if id == "keyed" {
			e.ID = ""
			options.Once = &client.Once{Key: id}
		}
		must[event.Recorded](n.T)(n.Call(n.ctx, "orders", e, options))
		await(n.ctx, n.T, "the subscriber", func() bool { return len(seen) > 0 })
		got[id] = <-seen
	}
	return got
}

func TestAResponseOverALinkKeepsItsEffectIDsAfterARestore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	shop, bank := c[0], c[1]
	bank.put("s:t:1")
	shop.put("s:t:1")
	shopBackup, bankBackup := shop.backup(), bank.backup()
	first := shop.responseEffectIDs(bank, "plain", "keyed")
	again := restored(t, shopBackup, "127.0.0.1:0").responseEffectIDs(restored(t, bankBackup, "127.0.0.1:0"), "other", "plain", "keyed")
	if again["plain"] != first["plain"] || again["keyed"] != first["keyed"] || again["other"] == first["plain"] {
		t.Errorf("got %v after %v", again, first)
	}
}
