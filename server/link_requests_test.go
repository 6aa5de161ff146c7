package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/managers"
)

func TestARequestCrossesALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	bothWays(t, stock, func(t *testing.T, asking, answering *linked, link func() (*linked, string)) {
		dials, subscription := link()
		asking.hasNoResponder(reserve, "early")
		seen := make(chan managers.Delivery, 1000)
		answering.handles("far", reserve, func(_ context.Context, d managers.Delivery) error {
			if seen <- d; d.ID == "bad" {
				return managers.Reject(errors.New("no such article"))
			}
			return nil
		})
		asking.hasNoResponder(reserve, "early") // the same request
		outcome := must[client.Outcome](t)(asking.CallOutcome(asking.ctx, "orders", requestOf(reserve, "q1"), client.CallOptions{Timeout: time.Hour}))
		id := must[client.Link](t)(asking.Link(asking.ctx, "l")).Cluster
		d := <-seen
		if d.ID != "q1" || d.Stream != "orders" || d.Origin != fmt.Sprint(id, ":", outcome.Request) || !slices.Equal(d.Route, []string{id}) ||
			d.Deadline.Sub(outcome.Deadline).Abs() > time.Minute {
			t.Errorf("the handler got %+v; the request was %+v", d, outcome)
		}
		if r := outcome.Responses[0]; string(r.Data) != "far" || r.Cause != outcome.Request || r.Extensions[event.AttrCorrelation].String() != "q1" {
			t.Errorf("the response is %+v", r)
		}

		asking.fails(reserve, "bad", "no such article")
		if s := must[client.SubscriptionInfo](t)(asking.Subscription(asking.ctx, subscription, client.Linearizable)); s.Dead != 1 {
			t.Errorf("%d dead letters, want 1", s.Dead)
		}
		must[client.Appended](t)(answering.Append(answering.ctx, "s", event.ExpectAny, requestOf("other", "taken")))
		asking.hears(reserve, "taken", "far")
		must[[]client.TypeDifference](t)(answering.ApplyTypes(answering.ctx, []byte("set: s\ntypes: {stock.count: {kind: request, data: {type: array}}}"), client.ApplyTypesOptions{}))
		answering.handles("far", "stock.count", nil)
		asking.fails("stock.count", "odd", "refuses the request")

		// A request waits while either side has paused the link.
		var waited []string
		for _, pauses := range []*linked{asking, answering} {
			must[client.Link](t)(pauses.PauseLink(asking.ctx, "l", ""))
			for { // a member learns of the other side's pause with a request
				waited = append(waited, fmt.Sprint("w", len(waited)))
				p := must[event.Position](t)(asking.Send(asking.ctx, "orders", requestOf(reserve, waited[len(waited)-1]), client.CallOptions{Timeout: time.Minute}))
				var left bool
				await(asking.ctx, t, "an outcome, or no member", func() bool {
					left = must[client.SubscriptionInfo](t)(asking.Subscription(asking.ctx, subscription, client.Linearizable)).Members == 0
					return left || must[client.Outcome](t)(asking.RequestOutcome(asking.ctx, p)).State == client.RequestAnswered
				})
				if left {
					must[client.Link](t)(pauses.ResumeLink(asking.ctx, "l"))
					must[event.Recorded](t)(asking.Attach(asking.ctx, p))
					asking.members(subscription, 1)
					break
				}
				time.Sleep(200 * time.Millisecond)
			}
		}
		haveEffects(t, []*linked{asking, answering}, append(waited, "q1", "taken")...)

		dials.ok(dials.DeleteLink(dials.ctx, "l"))
		asking.members(subscription, -1)
		asking.hasNoResponder(reserve, "late")
	})
}

func TestSitesShareTheRequestsOfASwitch(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 4)
	hub, shop, paris, rome := c[0], c[1], c[2], c[3]
	share := client.LinkConfig{Share: []string{"stock.*", "price.*"}}
	stopParis := paris.handles("paris", reserve, nil)
	for _, site := range c[1:] {
		must[[]client.TypeDifference](t)(site.ApplyTypes(site.ctx, []byte(strings.ReplaceAll(prices, "response:", "#")), client.ApplyTypesOptions{}))
		site.link("hub", hub, share)
		site.members("edri.ask.hub", 1)
	}
	stopRome := rome.handles("rome", reserve, nil)
	hub.members(answersReserve, 2)

	var ids, sites []string
	for i := range 6 {
		ids = append(ids, fmt.Sprint("q", i))
		sites = append(sites, must[string](t)(shop.calls(reserve, ids[i])))
	}
	if !slices.Contains(sites, "paris") || !slices.Contains(sites, "rome") {
		t.Errorf("the requests went to %v", sites)
	}
	if route := rome.events(client.Query{Type: reserve})[0].Route; len(route) != 2 {
		t.Errorf("the route is %v", route)
	}
	paris.hears(reserve, "home", "paris")
	shop.hasNoResponder("stock.count", "nobody")

	// The switch knows no types, and records no unrecorded request.
	rome.handles("rome", "price.asked", nil)
	hub.members("edri.answer.price.asked", 1)
	shop.hears("price.asked", "p1", "rome")
	for _, n := range c {
		if list := n.events(client.Query{TypePrefix: "price."}); len(list) > 0 {
			t.Errorf("recorded: %+v", list)
		}
	}

	stopParis()
	paris.ok(paris.DeleteSubscription(paris.ctx, reserve))
	hub.members(answersReserve, 1)
	paris.hears(reserve, "away", "rome")
	stopRome()
	rome.ok(rome.DeleteSubscription(rome.ctx, reserve))
	hub.members(answersReserve, -1)
	shop.hasNoResponder(reserve, "gone")
	haveEffects(t, c, append(ids, "home", "away")...)
}

func TestASiteReceivesTheTypesThatItsSubscriptionsName(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 4)
	hub, office, paris, rome := c[0], c[1], c[2], c[3]
	subscribe := func(name string, f event.Filter) {
		t.Helper()
		must[client.SubscriptionInfo](t)(office.CreateSubscription(office.ctx, event.Subscription{Name: name, Filter: f}, managers.Start{Now: true}))
	}
	subscribe("audit", event.Filter{})
	subscribe("placed", event.Filter{Exact: map[string]string{"type": "order.placed"}})
	subscribe("unshared", event.Filter{Exact: map[string]string{"type": "bill.made"}})
	for _, site := range c[1:] {
		site.link("hub", hub, client.LinkConfig{Share: []string{"order.*"}})
		site.is("hub", client.LinkConnected, "")
	}
	paris.put("s:order.placed:p1", "s:order.paid:p2")
	hub.has("p1", "p2")
	hub.put("s:bill.made:h1")
	rome.put("s:order.placed:r1")
	office.has("p1", "r1")

	// The new demand begins after the event r2, although the link has not passed r2 yet.
	must[client.Link](t)(office.PauseLink(office.ctx, "hub", ""))
	rome.put("s:order.paid:r2", "s:order.placed:r3")
	hub.has("p1", "p2", "r1", "r2", "r3")
	subscribe("all", event.Filter{Prefix: map[string]string{"type": "ord"}})
	rome.put("s:order.paid:r4")
	hub.has("p1", "p2", "r1", "r2", "r3", "r4")
	must[client.Link](t)(office.ResumeLink(office.ctx, "hub"))
	office.has("p1", "r1", "r3", "r4")
	if got := paris.events(client.Query{Stream: "s"}); len(got) != 2 {
		t.Errorf("a site without subscriptions has %d events, want its own 2", len(got))
	}
}

func TestRequestsDoNotGoRound(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, connect := range map[string]func(c []*linked){
		"each other": func(c []*linked) {
			c[0].link("next", c[1], client.LinkConfig{Ask: stock, Answer: stock})
			c[0].members("edri.ask.next", 1)
			c[1].members("edri.answer.stock.*", 1)
		},
		"ring": func(c []*linked) {
			for i, n := range c {
				n.link("next", c[(i+1)%len(c)], client.LinkConfig{Ask: stock})
				n.members("edri.ask.next", 1)
			}
		},
		"ring both ways": func(c []*linked) {
			for i, n := range c {
				n.link("next", c[(i+1)%len(c)], client.LinkConfig{Ask: stock, Answer: stock})
				n.members("edri.ask.next", 1)
				c[(i+1)%len(c)].members("edri.answer.stock.*", 1)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := clusters(t, map[bool]int{true: 2, false: 3}[name == "each other"])
			connect(c)
			c[0].hasNoResponder(reserve, "nobody")
			last := c[len(c)-1]
			last.handles("last", reserve, nil)
			c[0].hears(reserve, "q1", "last")
			c[0].handles("first", reserve, nil)
			c[0].hears(reserve, "q2", "first")
			last.hears(reserve, "q3", "last")
			last.hasNoResponder("stock.count", "after") // the links have seen q3
			haveEffects(t, c, "q1", "q2", "q3")
			for i, n := range c[:len(c)-1] {
				if got := n.events(client.Query{Type: reserve}); slices.ContainsFunc(got, func(e event.Recorded) bool { return e.ID == "q3" || i == 0 && e.Origin != "" }) {
					t.Errorf("a request has come back, or has left its handler: cluster %d has %+v", i, got)
				}
			}
		})
	}
}

func TestASiteThatIsCutOffKeepsItsRequests(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 3)
	hub, paris, rome := c[0], c[1], c[2]
	begun, goOn := make(chan struct{}, 10), make(chan struct{})
	paris.handles("paris", reserve, func(ctx context.Context, _ managers.Delivery) error {
		begun <- struct{}{}
		select {
		case <-goOn:
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	rome.handles("rome", reserve, nil)
	wire := paris.linkOver("hub", hub, client.LinkConfig{Share: stock})
	hub.members(answersReserve, 1)
	patient := must[event.Position](t)(hub.Send(hub.ctx, "orders", requestOf(reserve, "patient"), client.CallOptions{Timeout: time.Hour}))
	<-begun
	hasty := must[event.Position](t)(hub.Send(hub.ctx, "orders", requestOf(reserve, "hasty"), client.CallOptions{Timeout: 4 * time.Second}))
	select {
	case <-begun:
	case <-time.After(5 * time.Second): // the machine was too busy
	}
	wire.Set(line.Fault{Cut: true})
	close(goOn)
	hub.members(answersReserve, 0)
	rome.link("hub", hub, client.LinkConfig{Share: stock})
	hub.members(answersReserve, 1)
	hub.hears(reserve, "next", "rome")
	_, err := hub.Attach(hub.ctx, hasty)
	codeIs(t, "hasty", err, event.CodeDeadlineExceeded)
	await(hub.ctx, t, "the end of the lease", func() bool {
		return must[client.SubscriptionInfo](t)(hub.Subscription(hub.ctx, answersReserve, client.Linearizable)).InFlight == 0
	})

	wire.Set(line.Fault{})
	if r := must[event.Recorded](t)(hub.Attach(hub.ctx, patient)); string(r.Data) != "paris" {
		t.Errorf("the response is %q", r.Data)
	}
	haveEffects(t, []*linked{rome}, "next")
	if n := effects(paris)["patient"]; n != 1 {
		t.Errorf("%d effects, want 1", n)
	}
}

func TestForwardedRequestsNeedTheRightsOfBothEnds(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	site, hub := c[0], c[1]
	grant := func(may, object string, names ...string) client.Grant {
		return client.Grant{May: strings.Split(may, ","), Names: map[string][]string{object: names}}
	}
	site.handles("site", "stock.count", nil)
	hub.handles("hub", reserve, nil)
	hub.ok(hub.UnbindRole(hub.ctx, access.Anonymous, access.Admin))
	site.ok(site.BindRole(site.ctx, "token/root", access.Admin))
	hub.ok(hub.BindRole(hub.ctx, "token/berlin", access.Link))
	site.secret("hub.token", must[string](t)(hub.CreateToken(hub.ctx, "berlin", time.Time{})))
	maker := client.Role{Name: "maker", Grants: []client.Grant{
		grant("define,connect", "links", "hub"), grant("use", "secrets", "hub.token"), grant("read", "cluster", "status"),
		grant("read,respond", "streams", "*"), grant("append", "streams", "dead/*", "orders"),
	}}
	site.ok(site.SetRole(site.ctx, maker))
	site.ok(site.BindRole(site.ctx, "token/ann", "maker"))
	site.ok(site.UnbindRole(site.ctx, access.Anonymous, access.Admin))
	ann := must[*client.Client](t)(site.clientAs("token/ann"))
	defer ann.Close()
	config := client.LinkConfig{To: []string{hub.URL()}, Token: "hub.token", Share: stock}
	_, err := ann.CreateLink(site.ctx, "hub", config, managers.Start{})
	codeIs(t, "without rights to the subscription", err, event.CodeDenied)
	maker.Grants = append(maker.Grants, grant("read,define,consume", "subscriptions", "edri.ask.hub"))
	site.ok(site.SetRole(site.ctx, maker))
	must[client.Link](t)(ann.CreateLink(site.ctx, "hub", config, managers.Start{}))
	site.members("edri.ask.hub", 1)
	hub.members("edri.answer.stock.count", 1)
	site.hears(reserve, "q1", "hub")
	hub.hears("stock.count", "q2", "site")
	if there, here := hub.events(client.Query{Type: reserve})[0].Actor, site.events(client.Query{Type: "stock.count"})[0].Actor; there != "token/berlin" || here != "token/ann" {
		t.Errorf("the actors are %q and %q", there, here)
	}

	// The other side cannot write a stream that the maker may not write, and the reverse.
	_, err = hub.Call(hub.ctx, "payroll", requestOf("stock.count", "q3"), client.CallOptions{Timeout: time.Minute})
	if err == nil || !strings.Contains(err.Error(), `token/ann lacks the right {may: [append], streams: ["payroll"]}`) {
		t.Errorf("a request in another stream: %v", err)
	}
	hub.ok(hub.SetRole(hub.ctx, client.Role{Name: access.Link, Grants: []client.Grant{grant("connect", "links", "berlin"), grant("read", "cluster", "status")}}))
	site.alarms(`cannot forward the requests of subscription "edri.answer.stock.count"`)
	site.fails(reserve, "q4", "token/berlin lacks the right")

	// Only links claim requests, withdraw them, or give them an origin.
	hub.ok(hub.BindRole(hub.ctx, "token/eve", access.Writer))
	eve := must[*client.Client](t)(hub.clientAs("token/eve"))
	defer eve.Close()
	forged := &forward.Request{Event: requestOf(reserve, "q5"), Origin: "\x01" + strings.Repeat("x", 16), Link: "berlin"}
	forged.Event.Extensions = map[string]event.Value{event.AttrKind: event.String(event.KindRequest)}
	for _, forged.Key = range []string{"", "key"} {
		_, err = eve.Forwarding().Forward(hub.ctx, forged)
		codeIs(t, "forward", err, event.CodeDenied)
	}
	_, err = eve.Forwarding().Withdraw(hub.ctx, forged)
	codeIs(t, "withdraw", err, event.CodeDenied)
	_, err = eve.Forwarding().Claim(hub.ctx, "edri.answer.stock.count", 1, event.Epoch{1}, false)
	codeIs(t, "claim", err, event.CodeDenied)
	haveEffects(t, c, "q1", "q2")
}

// The demand of a site reaches a switch behind its own, outlasts a restart there, and goes again.
func TestARequestPassesTwoSwitches(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, far := clusters(t, 3), newLinked(t, fixed(t))
	near, paris, shop := c[0], c[1], c[2]
	share := client.LinkConfig{Share: stock}
	paris.link("near", near, share)
	near.link("far", far, share)
	shop.link("far", far, share)
	shop.members("edri.ask.far", 1)
	stop := paris.handles("paris", reserve, nil)
	far.members(answersReserve, 1)
	shop.hears(reserve, "q1", "paris")

	far.ok(far.stop())
	waits := must[event.Position](t)(shop.Send(shop.ctx, "orders", requestOf(reserve, "q2"), client.CallOptions{Timeout: time.Hour}))
	far = newLinked(t, far.cfg)
	if r := must[event.Recorded](t)(shop.Attach(shop.ctx, waits)); string(r.Data) != "paris" {
		t.Errorf("the response is %q", r.Data)
	}
	stop()
	paris.ok(paris.DeleteSubscription(paris.ctx, reserve))
	far.members(answersReserve, -1)
	shop.hasNoResponder(reserve, "q3")
	haveEffects(t, c, "q1", "q2")
}
