package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

var keptTunnel = client.TunnelOptions{Kept: true}

func (n *linked) tunneler() tunneler { return tunneler{n.T, n.ctx, n.Client, n.Client} }

func TestARegisteredTypeDecidesWhetherATunnelIsKept(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	u := tunneler{t, g.ctx, g.admin, g.admin}
	kept, live := u.serve(echoText), u.serve(echoText)
	file := fmt.Sprintf("set: talk\ntypes:\n  %s: {kind: tunnel, kept: true}\n  %s: {kind: tunnel}\n", kept, live)
	must[[]client.TypeDifference](t)(g.admin.ApplyTypes(g.ctx, []byte(file), client.ApplyTypesOptions{}))
	if !u.open(kept, client.TunnelOptions{}).Kept() || u.open(live, client.TunnelOptions{}).Kept() {
		t.Error("the registered type does not decide whether a tunnel is kept")
	}
	_, err := client.OpenTunnel(g.ctx, g.admin, live, "first", keptTunnel)
	codeIs(t, "a live type as kept", err, event.CodeInvalid)

	for typ, isKept := range map[string]bool{string(kept): false, string(live): true} {
		commit := fmt.Sprintf(`{"ops":[{"openTunnel":{"keyHash":"%s=","ticket":"%s==","kept":%t,"event":
			{"id":"raw","source":"/s","specVersion":"1.0","type":%q,"attributes":{"edrikind":{"ceString":"tunnel"}}}}}]}`,
			strings.Repeat("A", 43), strings.Repeat("A", 22), isKept, typ)
		if _, answer := g.send(g.ctx, access.Admin, "POST", "/edri.v1.Events/Commit", "application/json", []byte(commit)); !strings.Contains(answer, "is registered with kept") {
			t.Errorf("a commit with kept: %t is answered with %s", isKept, answer)
		}
	}
}

func TestAKeptTunnelEndsAtItsLimit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	u := newLinked(t, single(t)).tunneler()
	c := u.open(u.serve(func(_ context.Context, h *textHandler) error {
		n, err := io.Copy(io.Discard, h.Reader())
		return errors.Join(err, h.Send(fmt.Sprint(n>>20, " MiB")))
	}), keptTunnel)
	message := strings.Repeat("x", 1<<20)
	for range 64 {
		u.ok(c.Send(message))
	}
	codeIs(t, "one more byte", c.Send("x"), event.CodeQuotaExceeded)
	must[uint64](t)(c.Flush())
	codeIs(t, "one more byte, at the node", u.caller.WriteTunnel(u.ctx, c.Key(), schema.Message{Number: 65}, false), event.CodeQuotaExceeded)
	u.ok(c.CloseSend())
	u.receives(c, "64 MiB")
}

// greets fails in the middle of its second answer.
func greets(ctx context.Context, h *textHandler) error {
	if !h.Resumed() {
		if err := h.Send("hello"); err != nil {
			return err
		}
	}
	attempt := managers.DeliveryFrom(ctx).Attempt
	if attempt == 1 {
		return errors.New("before the first mark")
	}
	for m, err := range h.Receive() {
		if err = errors.Join(err, h.Send(m+"1")); err != nil || m == "b" && attempt == 2 {
			return errors.Join(err, errors.New("after a mark"))
		}
		if err := h.Send(m + "2"); err != nil {
			return err
		}
	}
	return nil
}

func TestAHandlerGreetsOnce(t *testing.T) {
	t.Parallel()
	u := newLinked(t, single(t)).tunneler()
	c := u.open(u.serve(greets), keptTunnel)
	u.ok(errors.Join(c.Send("a"), c.Send("b"), c.CloseSend()))
	u.receives(c, "hello", "a1", "a2", "b1", "b2")
}

func TestAKeptTunnelGoesOnAfterARestore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	original := newLinked(t, fixed(t))
	u, typ := original.tunneler(), newTunnelType[string, string]()
	u.caller = clientAt(t, original.running)
	stop := serveTunnels(u, typ, managers.Config{}, echoText)
	c := u.open(typ, keptTunnel)
	u.echoes(c, "before")
	backup := original.backup()
	u.echoes(c, "after")
	stop()
	u.ok(original.stop())

	u = restored(t, backup, original.cfg.Listen).tunneler()
	if err := c.Wait(); event.CodeOf(err) != event.CodeStaleToken || !strings.Contains(err.Error(), "restored") {
		t.Errorf("the caller, whose second message is lost, has %v", err)
	}
	serveTunnels(u, typ, managers.Config{}, echoText) // attaches when the first handler is lost
	c = must[*textCaller](t)(client.AttachTunnel(u.ctx, u.caller, typ, c.Key()))
	if last, err := c.Flush(); last != 1 || err != nil {
		t.Fatalf("the input stands at %d, %v", last, err)
	}
	u.ok(errors.Join(c.Send("again"), c.CloseSend()))
	u.receives(c, "before", "again")
}

// installs notices the log record of a node that has installed a snapshot.
type installs struct{ atomic.Bool }

func (i *installs) Write(p []byte) (int, error) {
	i.CompareAndSwap(false, bytes.Contains(p, []byte("installed a snapshot")))
	return len(p), nil
}

func TestAKeptTunnelGoesOnAtANodeThatNeededASnapshot(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	configs := peerConfigs(t, 3)
	for i := range configs {
		configs[i].SnapshotLogBytes, configs[i].TrailingLogBytes = 1<<20, 1<<20
	}
	second, third := start(t, configs[1]), start(t, configs[2])
	first := newLinked(t, configs[0])
	u := tunneler{t, first.ctx, clientAt(t, first.running), clientAt(t, first.running)}
	second.awaitReady(t)
	third.awaitReady(t)
	typ := u.serve(echoText)
	c, want := u.open(typ, keptTunnel), []string{"first"}
	u.echoes(c, want[0])
	for installed := new(installs); !installed.Load(); { // a leader may truncate its log late
		u.ok(third.stop())
		for range 100 {
			want = append(want, fmt.Sprint(len(want), strings.Repeat("x", 20_000)))
			u.echoes(c, want[len(want)-1])
		}
		third = startWith(t, configs[2], Options{Logger: slog.New(slog.NewTextHandler(installed, nil))})
		await(u.ctx, t, "the third node", func() bool { return third.node.Await(u.ctx, true, 0) == nil })
	}
	c = must[*textCaller](t)(client.AttachTunnel(u.ctx, clientAt(t, third), typ, c.Key()))
	u.ok(errors.Join(c.Send("last"), c.CloseSend()))
	u.receives(c, append(want, "last")...)
}

func TestOnlyAdministratorsReadTheFramesOfOthers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("other", access.Reader, access.Writer, access.Worker)
	u, other := tunneler{t, g.ctx, g.admin, g.admin}, g.as("other")
	c := u.open(u.serve(echoText), keptTunnel)
	u.echoes(c, "secret")
	last := must[client.Appended](t)(g.admin.Append(g.ctx, "last", event.ExpectAny, event.Event{Source: "/s", Type: "last"})).Position
	frames := fmt.Sprintf("edri/tunnel/%d/in", c.ID())

	for _, q := range []client.Query{
		{}, {Reverse: true}, {Stream: frames}, {StreamPrefix: "e"}, {StreamPrefix: event.TunnelStreamPrefix}, {TypePrefix: "edri.tunnel."}, {Source: "/edri/tunnels"},
	} {
		if !slices.ContainsFunc(g.read(access.Admin, q), func(e event.Recorded) bool { return string(e.Data) == "secret" }) {
			t.Errorf("%+v selects no frame", q)
		}
		for e, err := range other.Read(g.ctx, q) {
			if err != nil && event.CodeOf(err) != event.CodeDenied || string(e.Data) == "secret" {
				t.Errorf("%+v reads %+v, %v", q, e, err)
			}
		}
	}
	for e, err := range other.Tail(g.ctx, client.Query{From: 1}) {
		if u.ok(err); string(e.Data) == "secret" {
			t.Errorf("a tail has %+v", e)
		}
		if e.Position == last {
			break
		}
	}

	frameType := event.Filter{Exact: map[string]string{"type": "edri.tunnel.message"}}
	for _, s := range []event.Subscription{{Stream: frames}, {StreamPrefix: event.TunnelStreamPrefix}, {Filter: frameType}, {StreamPrefix: "edri", Filter: frameType}} {
		s.Name = "frames"
		codeIs(t, fmt.Sprintf("the subscription %+v", s), other.Subscribe(g.ctx, s, managers.Start{Now: true}), event.CodeDenied)
	}
	u.ok(other.Subscribe(g.ctx, event.Subscription{Name: "all", MaxInFlight: 1}, managers.Start{Position: 1}))
	ctx, done := context.WithCancel(g.ctx)
	defer done()
	u.ok(other.Consume(ctx, "all", managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
		if string(d.Data) == "secret" {
			t.Errorf("a subscription has %+v", d)
		}
		if d.Position == last {
			done()
		}
		return managers.Settlement{}
	}}))
}

// The caller has detached, so no node has a session with its token.
func TestARevokedTokenEndsTheTunnelOfAnAbsentCaller(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("caller", access.Writer)
	first := g.tokens["caller"]
	g.bind("caller")
	u, causes := tunneler{t, g.ctx, g.with(first, g.running), g.admin}, make(chan error, 1)
	c := u.open(u.serve(func(ctx context.Context, h *textHandler) error {
		err := echoText(ctx, h)
		causes <- err
		return err
	}), keptTunnel)
	u.echoes(c, "a")
	c.Detach()
	u.ok(u.caller.Close())
	hash := access.HashToken(first) // the principal keeps its second token
	g.must(access.Admin, "Access/DeleteToken", fmt.Sprintf(`{"hash":%s}`, must[[]byte](t)(json.Marshal(hash[:]))))
	if err := <-causes; event.CodeOf(err) != event.CodeBroken || !strings.Contains(err.Error(), "lost its rights") {
		t.Errorf("the handler has %v", err)
	}
}

// The second tunnel uses up all its attempts before the first is idle.
func TestAnAbandonedTunnelGivesUpItsSlotAndGoesOnLater(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	u, typ := newLinked(t, single(t)).tunneler(), newTunnelType[string, string]()
	serveTunnels(u, typ, managers.Config{Tunnels: 1}, func(_ context.Context, h *textHandler) error {
		for m, err := range h.Receive() {
			if err == nil {
				err = h.Commit(managers.Effects{}, m)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	first := u.open(typ, keptTunnel)
	u.echoes(first, "one")
	first.Detach()
	second := u.open(typ, client.TunnelOptions{Kept: true, Timeout: time.Hour})
	u.echoes(second, "hello")
	u.ok(second.Close())
	back := must[*textCaller](t)(client.AttachTunnel(u.ctx, u.caller, typ, first.Key(), client.TunnelOptions{After: 1}))
	u.echoes(back, "two")
	u.ok(back.Close())
}
