package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

func TestATunnelsCommitsBeforeItsFirstMessageTakeEffectOnce(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	const talk = schema.Tunnel[string, string]("talk")
	r.says(exitOK, "subscriptions create billing --from now --type talk")
	r.says(exitOK, "kv bucket create fees")
	c := r.client(io.Discard)
	if err := c.Define(ctx, workflows.Definition{Name: "welcome", Version: 1}); err != nil {
		t.Fatal(err)
	}
	r.manage(func(m *managers.Manager) {
		managers.HandleTunnel(m, talk, func(ctx context.Context, t *managers.Tunnel[string, string]) error {
			attempt := managers.DeliveryFrom(ctx).Attempt
			fee := managers.Emit("bills", "billed", "fee")
			fee.Put("fees", "payer", fmt.Sprint("attempt ", attempt))
			var welcome managers.Effects
			welcome.Start("welcome", "", nil)
			if err := errors.Join(t.Commit(fee), t.Commit(managers.Emit("bills", "billed", "fee")), t.Commit(welcome)); err != nil {
				return managers.Reject(err)
			}
			for name, err := range t.Receive() {
				if err := errors.Join(err, t.Send(name), t.Flush()); err != nil || attempt == 1 {
					return errors.New("the first attempt leaves a reply, and no mark")
				}
				if err := t.Commit(managers.Emit("bills", "billed", "fee")); err != nil || attempt == 2 {
					return errors.New("the second attempt leaves a mark")
				}
			}
			return nil
		})
	})
	caller := sure(client.OpenTunnel(ctx, c, talk, "", client.TunnelOptions{Kept: true, Timeout: time.Hour}))
	defer caller.Close()
	if err := errors.Join(caller.Send("ann"), caller.CloseSend(), caller.Wait()); err != nil {
		t.Fatal(err)
	}
	bills, runs := 0, 0
	for e, err := range c.Read(ctx, client.Query{Stream: "bills"}) {
		sure(e, err)
		bills++
	}
	for run, err := range c.ListRuns(ctx, "", client.ListOptions{}) {
		sure(run, err)
		runs++
	}
	if bills != 3 || runs != 1 {
		t.Errorf("got %d bills and %d runs, want 3 and 1", bills, runs)
	}
	r.says(exitOK, "kv get -b fees payer", "attempt 1")
}

func TestAPurgedLateResponseDoesNotLookLikeATimeout(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	r.says(exitOK, "subscriptions create billing --from now --type ask")
	c := r.client(io.Discard)
	begun := make(chan event.Position, 100)
	expired, expire := context.WithCancel(ctx)
	defer expire()
	r.manage(func(m *managers.Manager) {
		managers.Handle(m, "ask", func(ctx context.Context, _ any) (effects managers.Effects, _ error) {
			begun <- managers.DeliveryFrom(ctx).Position
			<-expired.Done()
			effects.Respond("late")
			return effects, nil
		})
	})
	for len(begun) == 0 { // on a slow machine, a request can expire before its delivery
		p := sure(c.Send(ctx, "asks", event.Event{Source: "/s", Type: "ask", Data: []byte("1")}, client.CallOptions{Timeout: 300 * time.Millisecond}))
		if _, err := c.Attach(ctx, p); event.CodeOf(err) != event.CodeDeadlineExceeded {
			t.Fatalf("before the response: %v", err)
		}
	}
	request := <-begun
	expire()
	r.awaits(exitOK, "request attach "+request.String(), "late")
	response := sure(c.Attach(ctx, request))
	if err := c.PurgeStream(ctx, response.Stream, response.Revision+1); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Attach(ctx, request); event.CodeOf(err) != event.CodeCompacted || !strings.Contains(err.Error(), "was answered") {
		t.Errorf("after the purge: got %v, want compacted for an answered request", err)
	}
}
