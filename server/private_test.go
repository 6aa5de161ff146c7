package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/workflows"
)

func TestAlarmsShowRunsOnlyToTheirReaders(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	pay := workflows.NewStep("pay", func(context.Context, int) (int, error) {
		return 0, workflows.NewError("bank", "account XX00 is closed", nil)
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: 20 * time.Millisecond, Factor: 1}})
	salary := workflows.Define("salary", 1, func(ctx workflows.Context, n int) (int, error) { return pay.Do(ctx, n) })
	runner := must[*workflows.Runner](t)(workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, salary))
	stopped := make(chan error)
	go func() { stopped <- runner.Run(t.Context(), g.admin) }()
	t.Cleanup(func() { <-stopped })
	if _, err := salary.Start(g.ctx, g.admin, 1, workflows.StartOptions{ID: "person-4711"}); err != nil {
		t.Fatal(err)
	}
	for role, reads := range map[string]bool{access.OnCall: true, access.Operator: false} {
		g.bind(role, role)
		c, alarms := g.as(role), ""
		for again := time.Tick(20 * time.Millisecond); !strings.Contains(alarms, "workflow salary"); <-again {
			alarms = strings.Join(must[client.Status](t)(c.Status(g.ctx)).Alarms, "\n")
		}
		if strings.Contains(alarms, "person-4711") != reads || strings.Contains(alarms, "XX00") != reads {
			t.Errorf("%s sees: %s", role, alarms)
		}
	}
	g.bind(access.Link, access.Link)
	if alarms := g.alarmsFor(g.as(access.Link)); strings.Contains(alarms, "salary") {
		t.Errorf("another site sees: %s", alarms)
	}
}

func TestTheRoleLinkHoldsEventsNoLongerThanTheDefault(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("site", access.Link)
	site := g.as("site")
	must[client.SubscriptionInfo](t)(site.CreateSubscription(g.ctx, event.Subscription{Name: "edri.answer.a"}, managers.Start{Now: true}))
	for _, s := range []event.Subscription{{MaxHoldAge: event.DefaultMaxHoldAge + 1}, {MaxHoldBytes: event.DefaultMaxHoldBytes + 1}} {
		s.Name = "edri.answer.b"
		_, created := site.CreateSubscription(g.ctx, s, managers.Start{Now: true})
		s.Name = "edri.answer.a"
		if _, updated := site.UpdateSubscription(g.ctx, s, true); event.CodeOf(created) != event.CodeDenied || event.CodeOf(updated) != event.CodeDenied {
			t.Errorf("create: %v; update: %v", created, updated)
		}
		must[client.SubscriptionInfo](t)(g.admin.UpdateSubscription(g.ctx, s, true))
	}
}

func TestARevokedKeyEndsItsSocketsAndTunnels(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	certs, cfg := newCertified(t), single(t)
	cfg.TLS = certs.node("n1")
	s := start(t, cfg)
	s.awaitReady(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	connect := func() (*client.Client, *pki.Credentials) { // the same principal with another key
		files := must[pki.Files](t)(pki.In(certs.folder(pki.Holder{Kind: pki.Client, Name: "admin"}, time.Now())))
		key := must[*pki.Credentials](t)(pki.Open(files, slog.New(slog.DiscardHandler)))
		c := must[*client.Client](t)(client.New(client.Config{Servers: []string{s.cfg.APIURL()}, TLS: func() (*tls.Config, error) { return key.ClientConfig(""), nil }}))
		t.Cleanup(func() { _ = c.Close() })
		return c, key
	}
	admin, _ := connect()
	laptop, key := connect()
	u, causes := tunneler{t, ctx, laptop, admin}, make(chan error, 3)
	typ := u.serve(func(ctx context.Context, h *textHandler) error {
		err := echoText(ctx, h)
		causes <- err
		return err
	})
	u.echoes(u.open(typ, client.TunnelOptions{}), "live")
	u.echoes(u.open(typ, keptTunnel), "kept")
	absent := u.open(typ, keptTunnel)
	u.echoes(absent, "absent")
	absent.Detach()
	config := key.ClientConfig("")
	config.NextProtos = nil
	socket, _, err := websocket.Dial(ctx, s.cfg.APIURL()+host.Path, &websocket.DialOptions{HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: config}}})
	u.ok(err)
	defer socket.CloseNow()

	u.ok(admin.RevokeKey(ctx, pki.KeyHash(key.Certificate()), "lost"))
	for range cap(causes) {
		if err := <-causes; event.CodeOf(err) != event.CodeBroken || !strings.Contains(err.Error(), "lost its rights") {
			t.Errorf("a handler has %v", err)
		}
	}
	// The node may close the connection before the socket has said why.
	if _, last, err := socket.Read(ctx); ctx.Err() != nil || err == nil && !strings.Contains(string(last), "revoked") {
		t.Errorf("the worker's socket has %q, %v", last, err)
	}
	// By this error a gateway ends its sockets.
	for err = nil; !strings.Contains(fmt.Sprint(err), "tls: bad certificate"); {
		u.ok(ctx.Err())
		short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
		_, err = laptop.Identity(short)
		cancel()
	}
}
