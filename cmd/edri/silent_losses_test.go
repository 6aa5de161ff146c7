package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

func (r *restorable) hasLogged(want int, text string) {
	r.Helper()
	if got := strings.Count(r.log.String(), text); got != want {
		r.Errorf("the log has %q %d times, want %d:\n%s", text, got, want, &r.log)
	}
}

func TestATunnelsCommitBeforeItsFirstMessageLogsAWarning(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	const talk = schema.Tunnel[string, string]("talk")
	r.says(exitOK, "subscriptions create billing --from now --type talk")
	r.manage(func(m *managers.Manager) {
		managers.HandleTunnel(m, talk, func(_ context.Context, t *managers.Tunnel[string, string]) error {
			return errors.Join(t.Commit(managers.Emit("bills", "billed", "fee")), t.Commit(managers.Emit("bills", "billed", "tax")))
		})
	})
	caller := sure(client.OpenTunnel(t.Context(), r.client(io.Discard), talk, "", client.TunnelOptions{Kept: true, Timeout: time.Hour}))
	defer caller.Close()
	if err := caller.Wait(); err != nil {
		t.Fatal(err)
	}
	r.hasLogged(1, "writes with new ids")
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
