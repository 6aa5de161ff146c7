package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

func TestTunnels(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, _ := withKeys(t)
	ctx := t.Context()
	for name, test := range map[string]func(tunneler, client.TunnelOptions){
		"messages and half-close":      testHalfClose,
		"bytes in both directions":     testBytesBothWays,
		"two callers with one key":     testTwoCallers,
		"input without attaching":      testWriteTunnel,
		"a problem":                    testTunnelProblem,
		"a failed handler":             testFailedHandler,
		"a rejected tunnel":            testRejectedTunnel,
		"effects":                      testTunnelEffects,
		"closing":                      testClosing,
		"limits of the subscription":   testTunnelsOutsideLimits,
		"a manager that stops":         testManagerStops,
		"no handler":                   testNoTunnelHandler,
		"a second subscription":        testSecondSubscription,
		"a handler that stops reading": testHandlerStopsReading,
		"many at once":                 testManyTunnels,
		"a file is sent for each try":  testRepeatedInput,
	} {
		for kind, kept := range map[string]bool{"live": false, "kept": true} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				ctx, cancel := context.WithTimeout(ctx, time.Minute)
				defer cancel()
				test(tunneler{t, ctx, c, c}, client.TunnelOptions{Kept: kept})
			})
		}
	}
}

func testHalfClose(t tunneler, o client.TunnelOptions) {
	c := t.open(t.serve(func(ctx context.Context, h *textHandler) error {
		return errors.Join(h.Send(h.First()), echoText(ctx, h), h.Send("after the input"))
	}), o)
	t.ok(errors.Join(c.Send("a"), c.Send(""), c.CloseSend(), c.CloseSend()))
	if err := c.Send("late"); err != io.ErrClosedPipe {
		t.Errorf("Send after CloseSend: %v", err)
	}
	t.receives(c, "first", "a", "", "after the input")
	out := t.events(fmt.Sprintf("edri/tunnel/%d/out", c.ID()))
	if o.Kept != (len(out) == 4) || o.Kept && (out[1].Revision != 2 || string(out[1].Data) != "a" || out[1].Cause != c.ID()) {
		t.Errorf("the events of the output are %+v", out)
	}
}

func testBytesBothWays(t tunneler, o client.TunnelOptions) {
	typ := newTunnelType[[]byte, []byte]()
	serveTunnels(t, typ, managers.Config{}, func(_ context.Context, h *managers.Tunnel[[]byte, []byte]) error {
		file, err := h.File()
		if err = errors.Join(err, h.SendFile(file)); err == nil {
			_, err = io.Copy(h.Writer(), h.Reader())
		}
		return err
	})
	data := make([]byte, 3<<20+17)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	c := must[*client.Tunnel[[]byte, []byte]](t.T)(client.OpenTunnel(t.ctx, t.caller, typ, nil, o))
	codeIs(t.T, "a message above 1 MiB", c.Send(data[:1<<20+1]), event.CodeTooLarge)
	file, sent := schema.File{Name: "a.bin", Size: int64(len(data))}, make(chan error, 1)
	go func() {
		err := errors.Join(c.SendFile(file), c.Send(data[:1<<20]))
		_, copied := c.Writer().Write(data[1<<20:])
		sent <- errors.Join(err, copied, c.CloseSend())
	}()
	if got, err := c.File(); got != file || err != nil {
		t.Errorf("the file is %+v, %v", got, err)
	}
	got, err := io.ReadAll(c.Reader())
	if t.ok(errors.Join(err, <-sent, c.Close())); !bytes.Equal(got, data) {
		t.Errorf("%d bytes came back, and they differ", len(got))
	}
}

func testTwoCallers(t tunneler, o client.TunnelOptions) {
	typ := t.serve(echoText)
	o.Confirm = true
	first := t.open(typ, o)
	t.echoes(first, "one")
	t.echoes(first, "two")
	second := must[*textCaller](t.T)(client.AttachTunnel(t.ctx, t.caller, typ, first.Key(), client.TunnelOptions{After: 1}))
	codeIs(t.T, "the earlier caller", first.Wait(), event.CodeStaleToken)
	t.ok(first.Close())
	if last, err := second.Flush(); last != 2 || err != nil || !second.Existed() || first.Existed() || second.ID() != first.ID() {
		t.Fatalf("the later caller continues after %d, %v", last, err)
	}
	codeIs(t.T, "a gap", second.SendNumbered(4, "four"), event.CodeInvalid)
	t.ok(errors.Join(second.SendNumbered(2, "two again"), second.SendNumbered(3, "three"), second.CloseSend()))
	t.receives(second, "two", "three")

	o.Key = first.Key()
	if third := t.open(typ, o); o.Kept {
		t.receives(third, "one", "two", "three")
	} else {
		t.receives(third)
	}
	_, err := client.AttachTunnel(t.ctx, t.caller, typ, "a key that nobody has")
	codeIs(t.T, "an unknown key", err, event.CodeNotFound)
	_, err = client.AttachTunnel(t.ctx, t.caller, typ+"x", first.Key())
	codeIs(t.T, "another type", err, event.CodeNotFound)
	_, err = client.AttachTunnel(t.ctx, t.caller, typ, "short")
	codeIs(t.T, "a short key", err, event.CodeInvalid)
}

func testWriteTunnel(t tunneler, o client.TunnelOptions) {
	c := t.open(t.serve(echoText), o)
	write := func(number uint64, text string) error {
		return t.caller.WriteTunnel(t.ctx, c.Key(), schema.Message{Number: number, Kind: schema.MessageText, Data: []byte(text)}, text == "")
	}
	t.ok(errors.Join(write(1, "a"), write(1, "a again"), write(2, "b")))
	codeIs(t.T, "a gap", write(4, "d"), event.CodeInvalid)
	if err := write(3, ""); event.CodeOf(err) != event.CodeAlreadyAnswered { // the end may overtake the ack
		t.ok(err)
	}
	t.receives(c, "a", "b")
}

func testTunnelProblem(t tunneler, o client.TunnelOptions) {
	c := t.open(t.serve(func(_ context.Context, h *textHandler) error {
		return errors.Join(h.Send("before"), h.Flush(), &managers.Problem{Title: "no such room", Status: 404})
	}), o)
	got, err := c.Next()
	t.ok(err)
	_, err = c.Next()
	if p := new(client.Problem); got != "before" || !errors.As(err, &p) || p.Status != 404 || p.Title != "no such room" || !errors.As(c.Send("x"), &p) {
		t.Errorf("received %q and %v", got, err)
	}
}

func testFailedHandler(t tunneler, o client.TunnelOptions) {
	c := t.open(t.serve(func(ctx context.Context, h *textHandler) error {
		attempt := managers.DeliveryFrom(ctx).Attempt
		for m, err := range h.Receive() {
			for i, word := range strings.Fields(m) {
				if word == "c" && attempt == 1 || word == "f" && attempt == 2 {
					panic("in the middle of an answer")
				}
				err = errors.Join(err, h.Send(fmt.Sprint(word, i)))
			}
			if err != nil {
				return err
			}
		}
		return nil
	}), o)
	err := errors.Join(c.Send("a b c"), c.Send("d"), c.Send("e f"), c.CloseSend())
	if o.Kept {
		t.ok(err)
		t.receives(c, "a0", "b1", "c2", "d0", "e0", "f1")
		return
	}
	codeIs(t.T, "the outcome", c.Wait(), event.CodeBroken)
	if info, err := t.caller.TunnelInfo(t.ctx, c.ID()); !strings.Contains(info.Reason, "middle") || event.CodeOf(info.Err) != event.CodeBroken {
		t.Errorf("the tunnel is %+v, %v", info, err)
	}
}

func testRejectedTunnel(t tunneler, o client.TunnelOptions) {
	for _, err := range []error{managers.Reject(errors.New("secret")), errors.New("secret")} {
		typ := t.serve(func(context.Context, *textHandler) error { return err })
		o.Input = strings.NewReader("input")
		err := t.open(typ, o).Wait()
		if p := new(client.Problem); !errors.As(err, &p) || p.Type != event.ProblemGivenUp || strings.Contains(err.Error(), "secret") {
			t.Errorf("the outcome is %v", err)
		}
		if dead := t.events("dead/" + string(typ)); len(dead) != 1 || !bytes.Contains(dead[0].Data, []byte("secret")) {
			t.Errorf("the dead letters are %+v", dead)
		}
	}
}

func testTunnelEffects(t tunneler, o client.TunnelOptions) {
	stream := fmt.Sprint("effects/", o.Kept)
	c := t.open(t.serve(func(ctx context.Context, h *textHandler) error {
		for m, err := range h.Receive() {
			effects := managers.Emit(stream, "heard", m)
			if m == "conflict" {
				effects.Appends[0].Expected = 99
			}
			if err == nil && h.Commit(effects, "did "+m) != nil {
				err = h.Commit(managers.Effects{}, "refused")
			}
			if err != nil || m == "crash" && h.Kept() {
				return errors.Join(err, errors.New("after the commit"))
			}
		}
		managers.EffectsFrom(ctx).Emit(stream, "finished", "end")
		return nil
	}), o)
	t.ok(errors.Join(c.Send("a"), c.Send("conflict"), c.Send("crash"), c.Send("b"), c.CloseSend()))
	t.receives(c, "did a", "refused", "did crash", "did b")
	var got []string
	for _, e := range t.events(stream) {
		got = append(got, string(e.Data))
	}
	if want := []string{`"a"`, `"crash"`, `"b"`, `"end"`}; !slices.Equal(got, want) {
		t.Errorf("the effects are %q, want %q", got, want)
	}
}

func testClosing(t tunneler, o client.TunnelOptions) {
	causes := make(chan error, 1)
	typ := t.serve(func(ctx context.Context, h *textHandler) error {
		err := echoText(ctx, h)
		<-ctx.Done()
		causes <- context.Cause(ctx)
		return err
	})
	c := t.open(typ, o)
	t.echoes(c, "a")
	t.ok(errors.Join(c.Abort(), c.Close()))
	codeIs(t.T, "the handler's context", <-causes, event.CodeBroken)

	c = t.open(typ, o)
	t.echoes(c, "a")
	listed := func(ended bool) (found client.TunnelInfo) {
		for info, err := range t.caller.Tunnels(t.ctx, ended) {
			if t.ok(err); info.ID == c.ID() {
				found = info
			}
		}
		return found
	}
	if info := listed(false); info.State != "attached" || info.Subscription != string(typ) || info.Kept != o.Kept || info.Attempt != 1 {
		t.Errorf("the tunnel is listed as %+v", info)
	}
	t.ok(t.caller.CloseTunnel(t.ctx, c.ID(), "enough"))
	for _, err := range []error{c.Wait(), <-causes, listed(true).Err} {
		if event.CodeOf(err) != event.CodeBroken || !strings.Contains(err.Error(), "enough") {
			t.Errorf("the outcome is %v", err)
		}
	}
	if info := listed(false); info.ID != 0 {
		t.Errorf("the tunnel is still listed as open: %+v", info)
	}
}

func testTunnelsOutsideLimits(t tunneler, o client.TunnelOptions) {
	typ := newTunnelType[string, string]()
	limits := event.Subscription{MaxInFlight: 1, MaxPending: 1, OrderingKey: "stream", MaxDeliver: 100}
	limits.Backoff = []time.Duration{50 * time.Millisecond, time.Second}
	serveTunnels(t, typ, managers.Config{Subscription: limits, Tunnels: 3}, echoText)
	var open []*textCaller
	for range 3 {
		open = append(open, t.open(typ, o))
		t.echoes(open[len(open)-1], "a")
	}
	fourth := t.open(typ, o)
	if info, err := t.caller.TunnelInfo(t.ctx, fourth.ID()); info.State != "waiting" {
		t.Errorf("a tunnel beyond the manager's slots is %+v, %v", info, err)
	}
	t.ok(open[0].Close())
	t.echoes(fourth, "a")
}

func testManagerStops(t tunneler, o client.TunnelOptions) {
	typ, once := newTunnelType[string, string](), managers.Config{Subscription: event.Subscription{MaxDeliver: 1}}
	stop := serveTunnels(t, typ, once, echoText)
	c := t.open(typ, o)
	t.echoes(c, "a")
	if stop(); !o.Kept {
		codeIs(t.T, "the outcome", c.Wait(), event.CodeBroken)
		return
	}
	t.ok(errors.Join(c.Send("b"), c.CloseSend()))
	serveTunnels(t, typ, once, echoText)
	t.receives(c, "b")
}

func testNoTunnelHandler(t tunneler, o client.TunnelOptions) {
	typ := newTunnelType[string, string]()
	_, err := client.OpenTunnel(t.ctx, t.caller, typ, "first", o)
	codeIs(t.T, "without a subscription", err, event.CodeNoResponder)
	serveTunnels(t, typ, managers.Config{}, echoText)()
	o.Timeout = time.Millisecond
	codeIs(t.T, "without a member", t.open(typ, o).Wait(), event.CodeDeadlineExceeded)

	// An appended event of the kind tunnel is an ordinary event.
	e := event.Event{Source: "/s", Type: string(typ), Extensions: map[string]event.Value{event.AttrKind: event.String(event.KindTunnel)}}
	appended := must[client.Appended](t.T)(t.caller.Append(t.ctx, "", event.ExpectAny, e))
	_, err = t.caller.TunnelInfo(t.ctx, appended.Position)
	codeIs(t.T, "an appended event", err, event.CodeNotFound)
	serveTunnels(t, typ, managers.Config{}, echoText)
	o.Timeout = 0
	t.echoes(t.open(typ, o), "a")
}

func testSecondSubscription(t tunneler, o client.TunnelOptions) {
	typ := t.serve(echoText)
	other := event.Subscription{Name: string(typ) + ".other", Filter: event.Filter{Exact: map[string]string{"type": string(typ)}}}
	t.ok(t.handler.Subscribe(t.ctx, other, managers.Start{Now: true}))
	c := t.open(typ, o)
	ctx, seen := context.WithCancel(t.ctx)
	defer seen()
	t.ok(t.handler.Consume(ctx, other.Name, managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
		if d.Position == c.ID() && string(d.Data) == "first" {
			seen()
		}
		return managers.Settlement{}
	}}))
	t.echoes(c, "its acknowledgement has not ended the tunnel")
}

func testRepeatedInput(t tunneler, o client.TunnelOptions) {
	input := strings.Repeat("0123456789", 150_000)
	o.Input = strings.NewReader(input)
	t.receives(t.open(t.serve(func(ctx context.Context, h *textHandler) error {
		got, err := io.ReadAll(io.LimitReader(h.Reader(), int64(managers.DeliveryFrom(ctx).Attempt)*1_000_000))
		if string(got) != input {
			return errors.Join(err, errors.New("not all of it"))
		}
		return h.Send("stored")
	}), o), "stored")
}

// The caller's window is full when the handler returns. All of the handler's output still arrives.
func testHandlerStopsReading(t tunneler, o client.TunnelOptions) {
	c := t.open(t.serve(func(_ context.Context, h *textHandler) error {
		_, err := h.Next()
		return errors.Join(err, h.Send("that is enough"))
	}), o)
	failed := make(chan error)
	go func() {
		var err error
		for err == nil {
			if err = c.Send(strings.Repeat("x", 10_000)); o.Kept {
				time.Sleep(10 * time.Millisecond) // below its limit for as long as the test may take
			}
		}
		failed <- err
	}()
	t.receives(c, "that is enough")
	if err := <-failed; err != io.ErrClosedPipe {
		t.Errorf("Send ends with %v", err)
	}
}

// The callers have sent everything and closed their direction before a handler attaches.
func testManyTunnels(t tunneler, o client.TunnelOptions) {
	typ, message := newTunnelType[string, string](), strings.Repeat("x", 50_000)
	serveTunnels(t, typ, managers.Config{}, echoText)()
	var callers []*textCaller
	o.Timeout = time.Minute
	for range 40 {
		c := t.open(typ, o)
		t.ok(errors.Join(c.Send(message), c.CloseSend()))
		callers = append(callers, c)
	}
	serveTunnels(t, typ, managers.Config{Concurrency: 8}, echoText)
	for _, c := range callers {
		t.receives(c, message)
	}
}
