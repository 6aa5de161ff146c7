package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

func TestOpeningCommitsWithoutGeneratedIDsTakeEffectOnce(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	const talk = schema.Tunnel[string, string]("talk")
	r.says(exitOK, "subscriptions create billing --from now --type talk")
	r.says(exitOK, "kv bucket create fees")
	c := r.client(io.Discard)
	if err := c.Define(ctx, workflows.Definition{Name: "tally", Version: 1}); err != nil {
		t.Fatal(err)
	}
	sure(c.Commit(ctx, client.StartRunOp(workflows.Start{Type: "tally", ID: "tally"})))
	before := sure(c.Run(ctx, client.RunID{ID: "tally"}, client.Linearizable)).Unread
	r.manage(func(m *managers.Manager) {
		managers.HandleTunnel(m, talk, func(ctx context.Context, t *managers.Tunnel[string, string]) error {
			attempt := managers.DeliveryFrom(ctx).Attempt
			text := fmt.Sprint("attempt ", attempt)
			var chosen, signal, claim, plain, taken managers.Effects
			chosen.Appends = []managers.Append{{Stream: "bills", Expected: event.ExpectAny, Event: event.Event{ID: "fee", Type: "billed"}}}
			chosen.Put("fees", "payer", text)
			signal.Signal("tally", "count", "one visit")
			claim.Keys = []managers.KeyChange{{Bucket: "fees", Key: "claim", Value: []byte(text), Expected: new(event.Position)}}
			plain.Put("fees", "latest", text)
			taken.Start("tally", "tally", nil)
			if attempt == 1 && t.Commit(taken) == nil { // the later commits thus come in another place
				return managers.Reject(errors.New("a refused start has succeeded"))
			}
			if err := errors.Join(t.Commit(chosen), t.Commit(signal), t.Commit(signal), t.Commit(claim), t.Commit(plain)); err != nil {
				return managers.Reject(err)
			}
			if attempt == 1 {
				return errors.New("the first attempt fails")
			}
			return nil
		})
	})
	caller := sure(client.OpenTunnel(ctx, c, talk, "", client.TunnelOptions{Kept: true, Timeout: time.Hour}))
	defer caller.Close()
	if err := caller.Wait(); err != nil {
		t.Fatal(err)
	}
	if signals := sure(c.Run(ctx, client.RunID{ID: "tally"}, client.Linearizable)).Unread - before; signals != 2 {
		t.Errorf("got %d signals, want the 2 of one attempt", signals)
	}
	r.says(exitOK, "kv get -b fees payer", "attempt 1")
	r.says(exitOK, "kv get -b fees claim", "attempt 1")
	r.says(exitOK, "kv get -b fees latest", "attempt 2")
}
