package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/freshpos"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

// manage runs a manager of the subscription billing.
func (r *restorable) manage(register func(*managers.Manager)) (stop func()) {
	m := sure(managers.New("billing", managers.Config{Existing: true, Logger: slog.New(slog.NewTextHandler(&r.log, nil))}))
	register(m)
	c, ended := r.client(io.Discard), make(chan error, 1)
	ctx, cancel := context.WithCancel(r.Context())
	go func() { ended <- m.Run(ctx, c) }()
	stop = sync.OnceFunc(func() { cancel(); <-ended })
	r.Cleanup(stop)
	return stop
}

func TestAKeptTunnelsCommitsKeepTheirIDsAfterARestore(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	const talk = schema.Tunnel[string, string]("talk")
	r.says(exitOK, "subscriptions create billing --from now --type talk")
	opened := sure(client.OpenTunnel(ctx, r.client(io.Discard), talk, "", client.TunnelOptions{Kept: true, Timeout: time.Hour}))
	opened.Detach()
	backup := r.backup()
	bill := func(ctx context.Context, t *managers.Tunnel[string, string]) error {
		for name, err := range t.Receive() {
			if err != nil {
				return err
			}
			if err := t.Commit(managers.Emit("bills", "billed", name)); err != nil {
				return err
			}
		}
		*managers.EffectsFrom(ctx) = managers.Emit("bills", "billed", "fee")
		return nil
	}
	idsOf := func(third string) (ids []string) {
		defer r.manage(func(m *managers.Manager) { managers.HandleTunnel(m, talk, bill) })()
		c := r.client(io.Discard)
		caller := sure(client.AttachTunnel(ctx, c, talk, opened.Key()))
		defer caller.Close()
		if err := errors.Join(caller.Send("ann"), caller.Send("ann"), caller.Send(third), caller.CloseSend(), caller.Wait()); err != nil {
			t.Fatal(err)
		}
		for e, err := range c.Read(ctx, client.Query{Stream: "bills"}) {
			ids = append(ids, sure(e, err).ID)
		}
		if len(ids) != 4 {
			t.Fatalf("got the bills %q, want 4", ids)
		}
		return ids
	}
	before := idsOf("bob")
	r.restore(backup)
	for i, id := range idsOf("eve") {
		if (id == before[i]) != (i != 2) {
			t.Errorf("bill %d had the id %s, and has %s", i, before[i], id)
		}
	}
}

func TestAfterARestoreAPositionAloneIsRefused(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	as := func(name string) *client.Client {
		r.says(exitOK, "roles bind token/"+name+" admin")
		var token strings.Builder
		env := func(name string) (string, bool) {
			return map[string]string{"EDRI_URL": r.address}[name], name == "EDRI_URL"
		}
		run(ctx, []string{"tokens", "create", name}, env, nil, &token, io.Discard)
		c := sure(client.New(client.Config{Servers: []string{r.address}, Token: func(context.Context) (string, error) {
			return strings.TrimSpace(token.String()), nil
		}}))
		t.Cleanup(func() { c.Close() })
		return c
	}
	send := func(c *client.Client) client.RequestID {
		return sure(c.SendID(ctx, "s", event.Event{Source: "/s", Type: "ask"}, client.CallOptions{Timeout: time.Hour}))
	}
	kept := send(as("eve"))
	r.restore(r.backup())
	ann, bob := as("ann"), as("bob")
	id := send(bob)
	current := freshpos.With(ctx) // sends what the client of 0.7.0 sends
	if _, err := ann.RequestOutcome(current, id.Position); event.CodeOf(err) != event.CodeEpochChanged {
		t.Errorf("another principal: %v", err)
	}
	sure(bob.RequestOutcome(current, id.Position))
	if _, err := bob.RequestOutcome(ctx, id.Position); event.CodeOf(err) != event.CodeEpochChanged {
		t.Errorf("the sender: %v", err)
	}
	anonymous := send(r.client(io.Discard))
	for fields, want := range map[string]string{
		fmt.Sprint(`"position":`, anonymous.Position): "epoch_changed",
		fmt.Sprint(`"position":`, kept.Position):      "deadline",
		fmt.Sprintf(`"position":%d,"epoch":%q`, anonymous.Position, base64.StdEncoding.EncodeToString(anonymous.Epoch[:])): "deadline",
	} {
		url := "http://" + strings.TrimPrefix(r.address, "http://") + "/edri.v1.Requests/Attach"
		response := sure(http.Post(url, "application/json", strings.NewReader(`{"wait":-1,`+fields+`}`)))
		got := response.Header.Get("Edri-Error-Code") + string(sure(io.ReadAll(response.Body)))
		response.Body.Close()
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", fields, got, want)
		}
	}
	sure(ann.RequestOutcomeID(ctx, id))
	sure(ann.RequestOutcome(ctx, kept.Position))
}

// beforeAttach calls a function before each call of Requests/Attach.
type beforeAttach struct {
	*http.Transport
	do func()
}

func (b beforeAttach) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "Requests/Attach") {
		b.do()
	}
	return b.Transport.RoundTrip(r)
}

func TestAGatewayGivesNoOtherPersonsAnswerAfterARestore(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	r.says(exitOK, "subscriptions create billing --from now --type ask")
	backup := r.backup()
	for range 5 { // room for the events of the restore itself
		r.says(exitOK, "events append --type other --stream other")
	}
	attaching, replaced := make(chan struct{}), make(chan struct{})
	transport := beforeAttach{&http.Transport{Protocols: new(http.Protocols)}, sync.OnceFunc(func() { close(attaching); <-replaced })}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	c := sure(client.New(client.Config{Servers: []string{r.address}, HTTPClient: &http.Client{Transport: transport}, Logger: slog.New(slog.DiscardHandler)}))
	defer c.Close()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "site.yaml"), []byte("routes: {POST /ask: {request: ask, wait: 25s}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	site := sure(gateway.Open(c, dir, gateway.Options{}))
	defer site.Close()
	w, answered := httptest.NewRecorder(), make(chan struct{})
	go func() {
		defer close(answered)
		site.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/ask", nil))
	}()
	select {
	case <-attaching:
	case <-answered:
		t.Fatalf("got status %d at once: %s", w.Code, w.Body)
	}
	var ann, last event.Position
	for e, err := range r.client(io.Discard).Read(ctx, client.Query{Type: "ask"}) {
		ann = sure(e, err).Position
	}
	r.restore(backup)
	bob := r.client(io.Discard)
	for last < ann {
		last = sure(bob.Send(ctx, "s", event.Event{Source: "/s", Type: "ask", Data: []byte("1"), DataContentType: "application/json"}, client.CallOptions{Timeout: time.Hour}))
	}
	r.manage(func(m *managers.Manager) {
		managers.Handle(m, "ask", func(context.Context, int) (e managers.Effects, _ error) {
			e.Respond("for Bob")
			return e, nil
		})
	})
	sure(bob.Attach(ctx, ann))
	close(replaced)
	<-answered
	if w.Code != http.StatusNotFound {
		t.Errorf("got status %d, want 404: %s", w.Code, w.Body)
	}
}

func TestAfterARestoreAnAttemptMustReadTheRevisionThatItExpects(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	const talk = schema.Tunnel[string, string]("talk")
	r.says(exitOK, "subscriptions create billing --from now --type talk --type go --type first --backoff 1ms")
	kinds := []string{"step", "tunnel", "handler", "call"}
	backup, c := r.backup(), r.client(io.Discard)
	for _, stream := range kinds {
		sure(c.Append(ctx, stream, 0, event.Event{Source: "/old", Type: "old"}))
	}
	r.restore(backup)
	// book expects the cached revision 1. Other code always reads the stream, but only a second attempt does.
	book := func(own context.Context, stream string, attempt int) managers.Effects {
		sure(c.Stream(ctx, stream, client.ReadOptions{}))
		if attempt > 1 {
			sure(c.Stream(own, stream, client.ReadOptions{}))
		}
		booked := event.Event{Source: "/new", Type: fmt.Sprint("attempt-", attempt)}
		return managers.Effects{Appends: []managers.Append{{Stream: stream, Expected: 1, Event: booked}}}
	}
	other := r.client(io.Discard)
	retry := workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond}}
	step := workflows.NewStep("book", func(ctx context.Context, _ int) (int, error) {
		*workflows.Effects(ctx) = book(ctx, "step", workflows.Attempt(ctx))
		return 0, nil
	}, retry)
	var ended atomic.Pointer[context.Context]
	call := workflows.NewStep("call", func(ctx context.Context, _ int) (int, error) {
		ended.Store(new(context.WithoutCancel(ctx)))
		a := book(ctx, "call", workflows.Attempt(ctx)).Appends[0]
		_, err := other.Append(ctx, a.Stream, a.Expected, a.Event) // a new client is checked too
		return 0, err
	}, retry)
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ int) (int, error) {
		if _, err := call.Do(ctx, 0); err != nil {
			return 0, err
		}
		return step.Do(ctx, 0)
	})
	quiet := slog.New(slog.DiscardHandler)
	runner := sure(workflows.NewRunner(workflows.Config{Logger: quiet}, order))
	m := sure(managers.New("billing", managers.Config{Existing: true, Logger: quiet}))
	managers.HandleTunnel(m, talk, func(ctx context.Context, t *managers.Tunnel[string, string]) error {
		if err := t.Commit(book(ctx, "tunnel", managers.DeliveryFrom(ctx).Attempt)); err != nil {
			return err
		}
		managers.EffectsFrom(ctx).CheckStream("tunnel", 2) // the revision of its own append
		return nil
	})
	managers.Handle(m, "go", func(ctx context.Context, _ int) (managers.Effects, error) {
		return book(ctx, "handler", managers.DeliveryFrom(ctx).Attempt), nil
	})
	managers.Handle(m, "first", func(ctx context.Context, _ int) (managers.Effects, error) {
		followed := managers.Append{Stream: "delivered", Expected: 1, Event: event.Event{Type: "followed"}}
		return managers.Effects{Appends: []managers.Append{followed}}, nil
	})
	var working sync.WaitGroup
	t.Cleanup(working.Wait)
	working.Go(func() { _ = runner.Run(ctx, c) })
	working.Go(func() { _ = m.Run(ctx, c) })
	for _, stream := range kinds {
		r.says(exitOK, "events append --type new --stream "+stream)
	}

	r.says(exitOK, "events append --type go --stream go --data 1")
	r.says(exitOK, "events append --type first --stream delivered --data 1")
	sure(sure(order.Start(ctx, other, 0, workflows.StartOptions{})).Result(ctx))
	caller := sure(client.OpenTunnel(ctx, other, talk, "", client.TunnelOptions{Kept: true}))
	if err := errors.Join(caller.Wait(), caller.Close()); err != nil {
		t.Fatal(err)
	}
	r.awaits(exitOK, "events query --stream delivered", "followed")
	r.awaits(exitOK, "events query --stream handler", "attempt-")
	for _, stream := range kinds {
		r.says(exitOK, "events query --stream "+stream, "attempt-2")
	}
	kept := *ended.Load()
	sure(c.Stream(kept, "call", client.ReadOptions{}))
	if _, err := c.Commit(kept, client.CheckStreamOp("call", 2)); event.CodeOf(err) != event.CodeEpochChanged {
		t.Errorf("with the context of an attempt that has ended: %v", err)
	}
}
