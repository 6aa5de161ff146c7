package traces_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/integration/collector"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/traces"
	"github.com/edri-io/edri/workflows"
)

// secret stands in all data, paths, streams and errors. No span may have it.
const secret = "hush"

// received has the spans of all nodes and programs of this process.
var received *collector.Collector

func TestMain(m *testing.M) {
	var err error
	if received, err = collector.Start(); err != nil {
		panic(err)
	}
	defer received.Close()
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "OTEL_") {
			os.Unsetenv(name)
		}
	}
	for _, pair := range received.Env() {
		name, value, _ := strings.Cut(pair, "=")
		os.Setenv(name, value)
	}
	stop := traces.Start("billing", slog.Default())
	defer stop()
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// node returns the client of a new node.
func node(t *testing.T) *client.Client {
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// background runs f until stop is called or the test ends.
func background(t *testing.T, f func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := f(ctx); err != nil && ctx.Err() == nil {
			t.Error(err)
		}
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return stop
}

func work(t *testing.T, c *client.Client, defined ...workflows.Defined) (stop func()) {
	runner, err := workflows.NewRunner(workflows.Config{}, defined...)
	must(t, err)
	return background(t, func(ctx context.Context) error { return runner.Run(ctx, c) })
}

func handle(t *testing.T, c *client.Client, name, typ string, h func(context.Context, struct{}) (managers.Effects, error)) {
	s := event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": typ}}, Backoff: []time.Duration{time.Millisecond}}
	must(t, c.Subscribe(patient(t), s, managers.Start{First: true}))
	m, err := managers.New(name, managers.Config{Existing: true})
	must(t, err)
	managers.Handle(m, typ, h)
	background(t, func(ctx context.Context) error { return m.Run(ctx, c) })
}

// await returns the spans of the trace that has these paths.
func await(t *testing.T, paths ...string) []collector.Span {
	t.Helper()
	trace, err := received.Await(patient(t), paths...)
	must(t, err)
	spans := slices.DeleteFunc(received.Spans(), func(s collector.Span) bool { return s.Trace != trace })
	for _, s := range spans {
		if strings.Contains(s.Text, secret) {
			t.Errorf("a span has data: %s", s.Text)
		}
	}
	return spans
}

func named(spans []collector.Span, name string) []collector.Span {
	return slices.DeleteFunc(slices.Clone(spans), func(s collector.Span) bool { return s.Name != name })
}

func site(t *testing.T, c *client.Client, routes string, o gateway.Options) http.Handler {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "site.yaml"), []byte("routes:\n  "+routes+"\n"), 0o600))
	h, err := gateway.Open(c, dir, o)
	must(t, err)
	t.Cleanup(h.Close)
	return h
}

// post serves a request from an address, without a network.
func post(h http.Handler, from, path string, headers ...string) int {
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(`{"card":"`+secret+`"}`))
	r.RemoteAddr = from + ":1234"
	r.Header.Set("Content-Type", "application/json")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Code
}

func TestOneTraceGoesFromTheGatewayOverALinkToTheStepsOfARun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, shop, hq := patient(t), node(t), node(t)
	_, err := shop.CreateLink(ctx, "hq", client.LinkConfig{To: hq.Servers(), As: "shop", Send: []string{"order.placed"}}, managers.Start{First: true})
	must(t, err)
	pack := workflows.NewStep("pack", func(ctx context.Context, in string) (string, error) {
		if workflows.Attempt(ctx) == 1 {
			return "", workflows.NewError("jammed", secret, secret)
		}
		_, own := otel.Tracer("test").Start(ctx, "print label")
		own.End()
		workflows.Effects(ctx).Emit(secret, "order.packed", in)
		return in, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond}})
	bill := workflows.Define("bill", 1, func(ctx workflows.Context, in string) (string, error) {
		return workflows.NewRequest[string, string]("card.charge").Do(ctx, in)
	})
	ship := workflows.Define("ship", 1, func(ctx workflows.Context, in string) (string, error) {
		if _, err := pack.Do(ctx, in); err != nil {
			return "", err
		}
		return bill.StartChild(ctx, in).Get(ctx)
	})
	for _, name := range []string{"bill", "ship"} {
		must(t, hq.Define(ctx, workflows.Definition{Name: name, Version: 1}))
	}
	work(t, hq, ship, bill)
	handle(t, shop, "orders", "order.place", func(ctx context.Context, _ struct{}) (e managers.Effects, err error) {
		if managers.DeliveryFrom(ctx).Attempt == 1 {
			return e, errors.New(secret)
		}
		e.Emit(secret, "order.placed", secret)
		e.Respond(secret)
		return e, nil
	})
	handle(t, hq, "shipping", "order.placed", func(context.Context, struct{}) (e managers.Effects, err error) {
		e.Start("ship", "ship-1", secret)
		return e, nil
	})
	handle(t, hq, "cards", "card.charge", func(context.Context, struct{}) (e managers.Effects, err error) {
		e.Respond(secret)
		return e, nil
	})
	h := site(t, shop, "POST /orders/{id}: {request: order.place}", gateway.Options{})
	if status := post(h, "127.0.0.1", "/orders/"+secret); status != http.StatusOK {
		t.Fatalf("status %d", status)
	}
	const (
		request = "POST /orders/{id} > request order.place"
		orders  = request + " > process orders"
		run     = orders + " > process shipping > run ship"
	)
	spans := await(t,
		request+" > commit", request+" > deliver orders", request+" > deliver orders", orders, orders, orders+" > commit",
		orders+" > link shop", orders+" > deliver shipping", orders+" > process shipping > commit",
		run+" > commit", run+" > step pack", run+" > step pack", run+" > step pack > print label",
		run+" > run bill > deliver cards", run+" > run bill > process cards > commit")
	for _, name := range []string{"process orders", "step pack"} {
		for _, s := range named(spans, name) {
			if s.Failed != (s.Attributes["edri.attempt"] == "1") || s.Service != "billing" {
				t.Errorf("only the first attempt fails, in the service billing: %+v", s)
			}
		}
	}
	process := named(spans, "process shipping")[0]
	if a := process.Attributes; process.Kind != "consumer" || a["messaging.system"] != "edri" || a["messaging.operation.type"] != "process" ||
		a["messaging.destination.name"] != "order.placed" || a["messaging.destination.subscription.name"] != "shipping" {
		t.Errorf("the conventions for messaging are not kept: %+v", process)
	}
	for e, err := range hq.Read(ctx, client.Query{TypePrefix: "order.packed", Consistency: client.Linearizable}) {
		must(t, err)
		if !slices.ContainsFunc(named(spans, "step pack"), func(s collector.Span) bool {
			return strings.Contains(e.Extensions[event.AttrTraceParent].String(), s.ID)
		}) {
			t.Errorf("the effect does not name its step: %v", e.Extensions)
		}
	}
}

// flush returns once the collector has all spans that have ended.
func flush(t *testing.T) {
	must(t, otel.GetTracerProvider().(*sdk.TracerProvider).ForceFlush(patient(t)))
}

func TestARunKeepsItsTraceOnAnotherWorkerAndAReplayMakesNoSpans(t *testing.T) {
	t.Parallel()
	ctx, c := patient(t), node(t)
	step := func(name string) workflows.Step[int, int] {
		return workflows.NewStep(name, func(_ context.Context, n int) (int, error) { return n + 1, nil })
	}
	before, after := step("before"), step("after")
	wake, count := workflows.NewSignal[int]("wake"), workflows.NewQuery[int, int]("count")
	slow := workflows.Define("slow", 1, func(ctx workflows.Context, n int) (_ int, err error) {
		count.Handle(ctx, func(int) (int, error) { return n, nil })
		if n, err = before.Do(ctx, n); err != nil {
			return 0, err
		}
		if _, err = wake.Receive(ctx); err != nil {
			return 0, err
		}
		return after.Do(ctx, n)
	})
	must(t, c.Define(ctx, workflows.Definition{Name: "slow", Version: 1}))
	stop := work(t, c, slow)
	run, _, err := c.StartRun(ctx, workflows.Start{ID: "slow-1", Type: "slow", Input: []byte("0")})
	must(t, err)
	await(t, "start slow > run slow > step before")
	stop()
	ofRun := func() (names []string) {
		flush(t)
		for _, s := range received.Spans() {
			if s.Attributes["edri.run.id"] == run.ID {
				names = append(names, s.Name)
			}
		}
		return slices.Sorted(slices.Values(names))
	}
	stop = work(t, c, slow)
	if n, err := c.QueryRun(ctx, run, "count", []byte("0")); err != nil || string(n) != "1" {
		t.Fatalf("the query got %s, %v", n, err)
	}
	var history []event.Recorded
	for e, err := range c.Read(ctx, client.Query{Stream: workflows.HistoryStream(run.ID), Consistency: client.Linearizable}) {
		must(t, err)
		history = append(history, e)
	}
	must(t, workflows.Check(slow, history))
	stop()
	if got, want := ofRun(), []string{"run slow", "start slow", "step before"}; !slices.Equal(got, want) {
		t.Fatalf("after two replays the run has the spans %q, want %q", got, want)
	}
	work(t, c, slow)
	must(t, wake.Send(ctx, c, run.ID, 0))
	spans := await(t, "start slow > run slow > step before", "start slow > run slow > step after")
	if got, want := ofRun(), []string{"run slow", "run slow", "start slow", "step after", "step before"}; !slices.Equal(got, want) {
		t.Errorf("the run has the spans %q, want %q", got, want)
	}
	if got := named(spans, "run slow")[1].Attributes["edri.run.status"]; got != "completed" {
		t.Errorf("the last span has the status %q", got)
	}
}

func TestARunThatContinuesAsNewBeginsALinkedTraceAndKeepsIt(t *testing.T) {
	t.Parallel()
	ctx, c := patient(t), node(t)
	wake := workflows.NewSignal[int]("wake")
	loop := workflows.Define("loop", 1, func(ctx workflows.Context, n int) (int, error) {
		if n == 0 {
			return 0, workflows.ContinueAsNew(1)
		}
		if _, err := wake.Receive(ctx); err != nil {
			return 0, err
		}
		return 0, workflows.NewError("tired", secret, nil)
	})
	stop := work(t, c, loop)
	run, err := loop.Start(ctx, c, 0, workflows.StartOptions{})
	must(t, err)
	await(t, "run loop")
	stop()
	work(t, c, loop)
	must(t, wake.Send(ctx, c, run.ID(), 0))
	first, next := await(t, "start loop > run loop"), named(await(t, "run loop", "run loop"), "run loop")[1]
	if !slices.Equal(next.Links, []string{first[0].Trace}) || next.Attributes["error.type"] != "tired" {
		t.Errorf("got %+v, want a failure with a link to %s", next, first[0].Trace)
	}
}

func TestAnotherTraceDoesNotMakeARepeatNew(t *testing.T) {
	t.Parallel()
	ctx, c := patient(t), node(t)
	handle(t, c, "echo", "same.ask", func(context.Context, struct{}) (e managers.Effects, err error) {
		e.Respond(1)
		return e, nil
	})
	for _, again := range []bool{false, true} {
		appended, err := c.Append(ctx, "s", event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "same"})
		must(t, err)
		waiting, err := c.AppendLater(ctx, "s", event.Event{ID: "2", Source: "/s", Type: "same"}, time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC))
		must(t, err)
		outcome, err := c.CallOutcome(ctx, "s", event.Event{Source: "/s", Type: "same.ask"}, client.CallOptions{Once: &client.Once{Key: "k"}})
		must(t, err)
		if again && !(appended.Duplicate && waiting && outcome.Replayed) {
			t.Errorf("duplicate %v, waiting %v, replayed %v; want all", appended.Duplicate, waiting, outcome.Replayed)
		}
	}
	await(t, "send same > commit")
	await(t, "request same.ask > process echo")
}

func TestOnlyTrustedCallersOfAGatewayChooseTheirTrace(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := site(t, node(t), "POST /visit: {notify: visit.made}", gateway.Options{TrustedProxies: "192.0.2.1"})
	for i, caller := range []struct {
		from, forwarded string
		trusted         bool
	}{{"127.0.0.1", "", true}, {"192.0.2.1", "192.0.2.9", true}, {"192.0.2.9", "", false}, {"127.0.0.1", "192.0.2.9", false}} {
		trace := fmt.Sprintf("%016x%016x", time.Now().UnixNano(), i)
		flags := map[bool]string{true: "01", false: "00"}[caller.trusted] // a visitor cannot hide either
		headers := []string{"Traceparent", "00-" + trace + "-1111111111111111-" + flags}
		if caller.forwarded != "" {
			headers = append(headers, "X-Forwarded-For", caller.forwarded)
		}
		if status := post(h, caller.from, "/visit", headers...); status/100 != 2 {
			t.Fatalf("status %d", status)
		}
		flush(t)
		if !slices.ContainsFunc(named(received.Spans(), "POST /visit"), func(s collector.Span) bool {
			return caller.trusted && s.Trace == trace || !caller.trusted && s.Parent == "" && slices.Contains(s.Links, trace)
		}) {
			t.Errorf("%+v: the trace is neither continued nor linked as it should be", caller)
		}
	}
	post(h, "192.0.2.9", "/"+secret)
	if s := await(t, "POST")[0]; s.Attributes["http.response.status_code"] != "404" || s.Failed {
		t.Errorf("a path without a route has %+v", s)
	}
}

func TestNodesPassATraceFromAHeaderToPushesRunsAndOtherClusters(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c, far := patient(t), node(t), node(t)
	pushed := make(chan string, 100)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { pushed <- r.Header.Get("Traceparent") }))
	t.Cleanup(hook.Close)
	handle(t, far, "stock", "stock.ask", func(context.Context, struct{}) (e managers.Effects, err error) {
		e.Respond(1)
		return e, nil
	})
	_, err := c.CreateLink(ctx, "far", client.LinkConfig{To: far.Servers(), As: "near", Ask: []string{"stock.ask"}}, managers.Start{First: true})
	must(t, err)
	must(t, c.Define(ctx, workflows.Definition{Name: "greet", Version: 1}))
	work(t, c, workflows.Define("greet", 1, func(ctx workflows.Context, _ int) (int, error) {
		return workflows.NewRequest[int, int]("stock.ask").Do(ctx, 1)
	}))
	for name, target := range map[string]*event.Target{"hook": {Push: hook.URL}, "greeter": {StartWorkflow: "greet"}} {
		must(t, c.Subscribe(ctx, event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": "user.made"}}, Target: target}, managers.Start{First: true}))
	}
	const body = `{"specversion":"1.0","id":"1","source":"/s","type":"user.made","data":1}`
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Servers()[0]+"/v1/events", strings.NewReader(body))
	must(t, err)
	r.Header.Set("Content-Type", "application/cloudevents+json")
	r.Header.Set("Traceparent", fmt.Sprintf("00-%032x-1111111111111111-01", time.Now().UnixNano()))
	answer, err := http.DefaultClient.Do(r)
	must(t, err)
	answer.Body.Close()
	spans := await(t, "? > commit", "? > process hook", "? > process greeter > run greet > process edri.ask.far > process stock")
	if got, span := <-pushed, named(spans, "process hook")[0]; got != "00-"+span.Trace+"-"+span.ID+"-01" {
		t.Errorf("the push has the header %s, want the span %s", got, span.ID)
	}
}

func TestATraceFromAHeaderNeverMakesACommitTooLarge(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, url := patient(t), servertest.Node(t, map[string]string{"max-commit-bytes": "4KiB", "max-event-bytes": "1KiB"})
	c, err := client.New(client.Config{Servers: []string{url}})
	must(t, err)
	defer c.Close()
	_, err = c.Append(ctx, "s", event.ExpectAny, event.Event{Source: "/s", Type: "leader.found"})
	must(t, err)
	// The traces of 60 events alone have more than 4 KiB.
	for size, want := range map[int]int{2: 2, 60: 0} {
		typ := fmt.Sprint("batch", size)
		var events []string
		for i := range size {
			events = append(events, fmt.Sprintf(`{"specversion":"1.0","id":"%d","source":"/%d","type":"%s"}`, i, size, typ))
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/v1/events", strings.NewReader("["+strings.Join(events, ",")+"]"))
		must(t, err)
		r.Header.Set("Content-Type", "application/cloudevents-batch+json")
		r.Header.Set("Traceparent", fmt.Sprintf("00-%032x-1111111111111111-00", size))
		answer, err := http.DefaultClient.Do(r)
		must(t, err)
		answer.Body.Close()
		stored, traced := 0, 0
		for e, err := range c.Read(ctx, client.Query{TypePrefix: typ, Consistency: client.Linearizable}) {
			must(t, err)
			stored++
			if _, ok := e.Extensions[event.AttrTraceParent]; ok {
				traced++
			}
		}
		if stored != size || traced != want {
			t.Errorf("%s: %d events are stored and %d traced, want %d and %d", answer.Status, stored, traced, size, want)
		}
	}
}
