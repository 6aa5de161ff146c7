package server

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestFetchesAreHeldToBoundsAndRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.Worker)
	answers := func(procedure, message, want string) {
		t.Helper()
		if _, got := g.ask(access.Admin, "Subscriptions/"+procedure, message); !strings.Contains(got, want) {
			t.Errorf("%s %.80s: got %s, want %s", procedure, message, got, want)
		}
	}
	answers("Create", `{"name":"s","config":{"version":2},"start":{"now":true}}`, "generation")
	answers("Fetch", `{"subscription":"s","limit":1001}`, "invalid: limit 1001")
	answers("Fetch", `{"subscription":"s","wait":-1}`, "invalid: wait -1ns")
	answers("Fetch", `{"subscription":"s","wait":301e9}`, "invalid: wait 5m1s")
	answers("Extend", `{"subscription":"s","held":[{}`+strings.Repeat(",{}", 1000)+`]}`, "too_large")

	members := func(want bool) {
		t.Helper()
		await(g.ctx, t, "the fetch comes or goes", func() bool {
			_, got := g.ask(access.Admin, "Subscriptions/Get", `{"name":"s"}`)
			return strings.Contains(got, `"members"`) == want
		})
	}
	// interrupt does something while a fetch waits, and checks how that ends.
	interrupt := func(as, want string, do func(leave func())) {
		t.Helper()
		ctx, leave := context.WithCancel(g.ctx)
		defer leave()
		ended := make(chan string, 1)
		go func() {
			defer close(ended)
			_, got := g.send(ctx, as, http.MethodPost, "/edri.v1.Subscriptions/Fetch", "application/json", []byte(`{"subscription":"s","wait":300e9}`))
			ended <- got
		}()
		members(true)
		do(leave)
		if got := <-ended; !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
		members(false)
	}
	await(g.ctx, t, "an older version is refused", func() bool {
		code, _ := g.ask(access.Admin, "Subscriptions/Fetch", `{"subscription":"s","version":1}`)
		return code == "already_exists"
	})
	interrupt("ann", "context canceled", func(leave func()) { leave() })
	interrupt("ann", "denied: ", func(func()) {
		g.ask(access.Admin, "Access/UnbindRole", `{"principal":"token/ann","role":"worker"}`)
	})
	interrupt(access.Admin, "not_found: ", func(func()) { answers("Delete", `{"name":"s"}`, "{}") })
}
