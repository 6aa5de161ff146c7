package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

func TestLossesAreHiddenFromStrangersAndTheirDismissalIsAudited(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.OnCall)
	g.bind("nobody")
	must[client.SubscriptionInfo](t)(g.admin.CreateSubscription(g.ctx, event.Subscription{Name: "s", Stream: "orders"}, managers.Start{Now: true}))
	_, err := g.admin.Append(g.ctx, "orders", event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "placed"})
	g.fine(err)
	_, err = g.admin.PurgeStreams(g.ctx, "orders")
	g.fine(err)
	for _, name := range []string{"ann", "nobody"} {
		if _, answer := g.ask(name, "Losses/List", `{}`); strings.Contains(answer, "purge") != (name == "ann") {
			t.Errorf("%s gets the list %s", name, answer)
		}
	}
	var counts []int
	for range 2 {
		counts = append(counts, must[int](t)(g.as("ann").DismissAllLosses(g.ctx, "subscription", "s")))
	}
	if !slices.Equal(counts, []int{1, 0}) {
		t.Errorf("dismissed %v", counts)
	}
	g.wantAudit("token/ann", `edri.control.losses_dismissed {"subscription":"s"}`)
}

func TestAPurgeOfAnOpeningEventRecordsTheLossOfTheTunnelsMessages(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	u := tunneler{t, g.ctx, g.admin, g.admin}
	must[client.SubscriptionInfo](t)(g.admin.CreateSubscription(g.ctx, event.Subscription{Name: "s", Filter: event.Filter{Exact: map[string]string{"type": "edri.tunnel.message"}}}, managers.Start{Now: true}))
	u.echoes(u.open(u.serve(echoText), client.TunnelOptions{Kept: true, Stream: "chat"}), "hello")
	g.fine(g.admin.PurgeStream(g.ctx, "chat", 2))
	var lost uint64
	for loss, err := range g.admin.Losses(g.ctx, client.LossQuery{Kind: "subscription", Name: "s"}) {
		g.fine(err)
		lost += loss.Events
	}
	if lost != 2 {
		t.Errorf("the subscription has lost %d events, want the message and its echo", lost)
	}
}
