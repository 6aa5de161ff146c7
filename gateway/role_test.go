package gateway_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestAGatewayWithANarrowRoleUntilItsTokenIsRevoked(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, ctx := newTalk(t), t.Context()
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	var tokens sync.Map // by role
	withRole := func(role string) *client.Client {
		token, err := s.cluster.CreateToken(ctx, role, time.Time{})
		must(err, s.cluster.BindRole(ctx, "token/"+role, role))
		tokens.Store(role, token)
		c, err := client.New(client.Config{Servers: []string{s.node}, Token: func(context.Context) (string, error) {
			token, _ := tokens.Load(role)
			return token.(string), nil
		}})
		must(err)
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	must(s.cluster.SetRole(ctx, client.Role{Name: "web", Grants: []client.Grant{
		{May: []string{"append"}, Names: map[string][]string{"streams": {"/talk", "order/*"}}},
		{May: []string{"read"}, Names: map[string][]string{"streams": {"order/*"}, "types": {"session.check"}}},
	}}))
	admin, web := withRole("admin"), &talk{shop: &shop{cluster: withRole("web")}}
	handlers := &talk{shop: &shop{cluster: admin}}
	_, err := admin.Append(ctx, "order/1", event.ExpectAny, event.Event{Source: "/talk", Type: "order.old"})
	must(err, admin.UnbindRole(ctx, "anonymous", "admin"))
	handlers.runHandlers(t)

	g := web.another(t, s.dir, gateway.Options{})
	socket, tunnel := g.dial(t, "/socket?id=1", as("ann")...), g.dial(t, "/echo")
	if first := socket.next(`{"last":`); strings.HasSuffix(first, `-0"}`) {
		t.Errorf("got %s, want a place after the old event", first)
	}
	socket.say(`{"id":1,"type":"order.seen"}`)
	socket.await(`"event":`, "order.seen") // not the old event
	tunnel.next("{}")
	g.do(t, "POST", "/orders/1/photo", "abc", "Content-Type", "image/png").want(t, 200, toldOf("file", "image/png", "abc"))

	unguarded := g.dial(t, "/news")
	unguarded.next(`{"last":`)
	silent := g.dial(t, "/open") // it has neither events nor a guard

	list, err := admin.Access(ctx)
	must(err)
	for _, token := range list.Tokens {
		if token.Name == "web" {
			must(admin.DeleteToken(ctx, token))
		}
	}
	tunnel.wantClose(websocket.StatusInternalError)
	socket.wantClose(websocket.StatusTryAgainLater) // the guard cannot be asked
	unguarded.wantClose(websocket.StatusTryAgainLater)
	silent.wantClose(websocket.StatusTryAgainLater)
	g.dial(t, "/news").wantClose(websocket.StatusTryAgainLater)

	token, err := admin.CreateToken(ctx, "web", time.Time{})
	must(err, admin.BindRole(ctx, "token/web", "web"))
	tokens.Store("web", token)
	eventually(t, "a socket works with the new token", func() bool {
		again := g.dial(t, "/news")
		_, _, err := again.Read(again.ctx)
		return err == nil
	})
}

func TestAGatewayPromisesNoLateAnswerThatItMayNotRead(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, ctx := newTalk(t), t.Context()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := s.cluster.CreateSubscription(ctx, event.Subscription{Name: "idle", Filter: event.Filter{Exact: map[string]string{"type": "ship.load"}}}, managers.Start{Now: true})
	check(err)
	check(s.cluster.SetRole(ctx, client.Role{Name: "web", Grants: []client.Grant{
		{May: []string{"append"}, Names: map[string][]string{"streams": {"*"}}},
	}}))
	token, err := s.cluster.CreateToken(ctx, "web", time.Time{})
	check(errors.Join(err, s.cluster.BindRole(ctx, "token/web", "web")))
	c, err := client.New(client.Config{Servers: []string{s.node}, Token: func(context.Context) (string, error) { return token, nil }})
	check(err)
	t.Cleanup(func() { _ = c.Close() })
	_, err = s.cluster.CreateToken(ctx, "admin", time.Time{})
	check(errors.Join(err, s.cluster.BindRole(ctx, "token/admin", "admin"), s.cluster.UnbindRole(ctx, "anonymous", "admin")))
	dir := siteWith(t, "routes: {POST /: {request: ship.load, wait: 1ms}}", "")
	write(t, filepath.Join(dir, "types.yaml"), "set: ships\ntypes: {ship.load: {kind: request}}")
	web := &talk{shop: &shop{cluster: c}}
	web.another(t, dir, gateway.Options{}).do(t, "POST", "/", "&").want(t, 504)
}

func TestPagesFollowKeysWithARoleOnAPrefix(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, ctx := newTalk(t), t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(s.cluster.EnsureBucket(ctx, "fair", client.BucketConfig{}))
	must(nil, s.cluster.SetRole(ctx, client.Role{Name: "web", Grants: []client.Grant{
		{May: []string{"read", "write"}, Names: map[string][]string{"keys": {"fair/lots/*"}}},
	}}))
	must(s.cluster.CreateToken(ctx, "admin", time.Time{}))
	must(nil, s.cluster.BindRole(ctx, "token/admin", "admin"))
	token, err := s.cluster.CreateToken(ctx, "web", time.Time{})
	must(nil, errors.Join(err, s.cluster.BindRole(ctx, "token/web", "web"), s.cluster.UnbindRole(ctx, "anonymous", "admin")))
	c, err := client.New(client.Config{Servers: []string{s.node}, Token: func(context.Context) (string, error) { return token, nil }})
	must(nil, err)
	t.Cleanup(func() { _ = c.Close() })
	web := &talk{shop: &shop{cluster: c}}
	g := web.another(t, siteWith(t, "routes: {GET /: {page: a.html, with: {lot: optional key fair/lots/a}}}",
		`<p data-live="n">{{block "n" .}}{{.lot}}{{end}}</p>{{edri}}`), gateway.Options{})
	await := g.listen(t, "/")
	for _, state := range []string{"offered", "reserved", "sold"} {
		g.do(t, "GET", "/", "", browser...).want(t, 200)
		must(c.Bucket("fair").Put(ctx, "lots/a", []byte(state), client.PutOptions{}))
		await(state)
	}
	g.do(t, "GET", "/", "", browser...).want(t, 200, "sold")
}
