package server

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestASwitchDeletesTheSubscriptionOfARemovedSite(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	hub, paris := c[0], c[1]
	paris.handles("paris", reserve, nil)
	paris.link("hub", hub, client.LinkConfig{Share: stock, As: "paris"})
	hub.members(answersReserve, 1)
	hub.hears(reserve, "q1", "paris")

	hub.ok(hub.DeleteLink(hub.ctx, "paris"))
	hub.members(answersReserve, -1)
	hub.hasNoResponder(reserve, "removed")

	// The site goes on trying, and answers again once its link is back.
	must[client.Link](t)(paris.ResumeLink(paris.ctx, "hub"))
	hub.members(answersReserve, 1)
	hub.hears(reserve, "q2", "paris")
	haveEffects(t, c, "q1", "q2")
}

func TestASwitchDeletesTheSubscriptionOfASiteThatIsGoneForGood(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	hub, paris := c[0], c[1]
	stop := paris.handles("paris", reserve, nil)
	paris.link("hub", hub, client.LinkConfig{Share: stock, MaxHoldAge: time.Second})
	hub.members(answersReserve, 1)
	stop()
	paris.ok(paris.stop())
	hub.members(answersReserve, -1) // its pin goes with it
	hub.hasNoResponder(reserve, "gone")
}

func TestALinkLeavesAProgramsSubscriptionAlone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	site, hub := c[0], c[1]
	names := map[*linked]string{site: "edri.ask.hub", hub: answersReserve}
	for n, name := range names {
		must[client.SubscriptionInfo](t)(n.CreateSubscription(n.ctx, event.Subscription{Name: name}, managers.Start{Now: true}))
	}
	site.link("hub", hub, client.LinkConfig{Ask: stock, Answer: []string{reserve, "price.asked"}})
	for _, name := range names {
		site.alarms(`a link needs the name of subscription "` + name)
	}
	hub.members("edri.answer.price.asked", 1)
	site.ok(site.DeleteLink(site.ctx, "hub"))
	hub.members("edri.answer.price.asked", -1)
	for n, name := range names {
		if s := must[client.SubscriptionInfo](t)(n.Subscription(n.ctx, name, client.Linearizable)); s.Description != "" {
			t.Errorf("a link has changed %+v", s)
		}
	}
}

// A side is put back to a backup that it made while the handler worked, or before the request came.
func TestARequestHasOneEffectAfterARestoreInItsMiddle(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, when := range []string{"asking side", "answering side", "answering side, before the request"} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			site, hub := newLinked(t, single(t)), newLinked(t, fixed(t))
			begun, goOn := make(chan struct{}, 100), make(chan struct{})
			stop := hub.handles("hub", reserve, func(ctx context.Context, _ managers.Delivery) error {
				begun <- struct{}{}
				select {
				case <-goOn:
				case <-ctx.Done():
				}
				return ctx.Err()
			})
			site.link("hub", hub, client.LinkConfig{Ask: stock})
			site.members("edri.ask.hub", 1)
			var backup string
			if when == "answering side, before the request" {
				backup = hub.backup()
			}
			p := must[event.Position](t)(site.Send(site.ctx, "orders", requestOf(reserve, "q"), client.CallOptions{Timeout: time.Hour}))
			<-begun

			want := "hub"
			if when == "asking side" {
				backup = site.backup()
				close(goOn)
				must[event.Recorded](t)(site.Attach(site.ctx, p))
				site.ok(site.stop())
				site = restored(t, backup, "127.0.0.1:0")
				site.alarms("this cluster was restored")
			} else {
				if want = "restored"; backup == "" {
					backup = hub.backup()
				}
				stop()
				hub.ok(hub.stop())
				hub = restored(t, backup, hub.cfg.Listen)
				hub.handles(want, reserve, nil)
				site.is("hub", client.LinkStopped, "restored")
			}
			if o := must[client.Outcome](t)(site.RequestOutcome(site.ctx, p)); len(o.Responses) > 0 {
				t.Errorf("before the link is resumed, the request has %+v", o.Responses)
			}
			must[client.Link](t)(site.ResumeLink(site.ctx, "hub"))
			if r := must[event.Recorded](t)(site.Attach(site.ctx, p)); string(r.Data) != want {
				t.Errorf("the response is %q, want %q", r.Data, want)
			}
			haveEffects(t, []*linked{site, hub}, "q")
		})
	}
}
