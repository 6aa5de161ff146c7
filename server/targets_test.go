package server

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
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
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/internal/targets"
	"github.com/edri-io/edri/workflows"
)

// pushing returns the configuration of a node that may push to the test's receivers.
func pushing(t *testing.T) config.Config {
	t.Helper()
	cfg := single(t)
	cfg.PushAllow = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
	return cfg
}

// receiver answers each event with a bill, or with a status.
type receiver struct {
	*httptest.Server
	status, requests atomic.Int32
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	r := &receiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.requests.Add(1)
		if status := r.status.Load(); status != 0 {
			w.WriteHeader(int(status))
			return
		}
		w.Header().Set("Content-Type", "application/cloudevents+json")
		fmt.Fprintf(w, `{"specversion":"1.0","id":%q,"source":"/billing","type":"billed","edristream":"bills","data":{"total":7}}`, request.Header.Get("webhook-id"))
	}))
	t.Cleanup(r.Close)
	return r
}

func ofType(name, typ string, target event.Target) event.Subscription {
	return event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": typ}}, Target: &target}
}

func (g *gate) subscribe(as string, s event.Subscription) {
	g.Helper()
	if _, err := g.as(as).EnsureSubscription(g.ctx, s, managers.Start{Now: true}); err != nil {
		g.Fatal(err)
	}
}

func (g *gate) emit(typ, data string) {
	g.Helper()
	if _, err := g.admin.Append(g.ctx, "orders", event.ExpectAny, event.Event{Source: "/shop", Type: typ, Data: []byte(data)}); err != nil {
		g.Fatal(err)
	}
}

func (g *gate) info(name string) client.SubscriptionInfo {
	g.Helper()
	return must[client.SubscriptionInfo](g.T)(g.admin.Subscription(g.ctx, name, client.Linearizable))
}

func (g *gate) awaitBills(n int) (bills []event.Recorded) {
	g.Helper()
	await(g.ctx, g.T, fmt.Sprint(n, " bills"), func() bool {
		bills = g.read(access.Admin, client.Query{Stream: "bills"})
		return len(bills) == n
	})
	return bills
}

// awaitAlarm waits for the alarm of a target with a text; "": until there is none.
func (g *gate) awaitAlarm(text string) {
	g.Helper()
	await(g.ctx, g.T, "alarm: "+text, func() bool {
		status, err := g.node.Status()
		return err == nil && (text != "") == slices.ContainsFunc(status.Alarms, func(a string) bool {
			return strings.HasPrefix(a, "subscription ") && strings.Contains(a, text)
		})
	})
}

func (g *gate) awaitDead(name string, reasons ...string) {
	g.Helper()
	await(g.ctx, g.T, "dead letters", func() bool { return g.info(name).Dead == len(reasons) })
	for d, err := range g.admin.DeadLetters(g.ctx, name, client.Linearizable) {
		if err != nil || !strings.Contains(fmt.Sprint(d.Attempts), reasons[0]) {
			g.Errorf("dead letter %+v, %v; want the reason %q", d, err, reasons[0])
		}
		reasons = reasons[1:]
	}
}

func TestAPushActsWithTheCurrentRightsOfItsMaker(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, r := newGateOf(t, pushing(t)), newReceiver(t)
	s := ofType("bills", "order.placed", event.Target{Push: r.URL + "/bills", Secret: "bills.key"})
	s.MaxDeliver = 1
	g.role("ann", "define,consume subscriptions bills", "read streams *", "append streams dead/*")
	g.role("pusher", "push urls "+r.URL+"/*")
	g.role("signer", "use secrets bills.*")
	g.role("biller", "append streams bills")
	bind := func(role string) { g.Helper(); codeIs(t, role, g.admin.BindRole(g.ctx, "token/ann", role), "") }
	unbind := func(role string) { g.Helper(); codeIs(t, role, g.admin.UnbindRole(g.ctx, "token/ann", role), "") }
	denied := func(as string, s event.Subscription, right string) {
		t.Helper()
		if _, err := g.as(as).EnsureSubscription(g.ctx, s, managers.Start{Now: true}); event.CodeOf(err) != event.CodeDenied || !strings.Contains(err.Error(), right) {
			t.Errorf("%s: got %v, want the lack of %s", as, err, right)
		}
	}
	denied("ann", s, "[push]")
	bind("pusher")
	denied("ann", s, "[use]")
	bind("signer")
	denied("ann", ofType("bills", "x", event.Target{Push: r.URL + "/bills", Secret: "hub.token"}), "[use]")
	denied("ann", ofType("bills", "x", event.Target{StartWorkflow: "payroll"}), "[start]")
	g.subscribe("ann", s)

	// A worker neither takes the secret elsewhere, nor changes what goes to the URL.
	g.bind("bob", access.Worker, "pusher")
	denied("bob", ofType("bills", "x", event.Target{Push: r.URL + "/bob", Secret: "bills.key"}), "[use]")
	g.bind("eve", access.Worker)
	denied("eve", event.Subscription{Name: "bills", Version: 1}, "[push]")

	g.emit("order.placed", "1")
	g.awaitAlarm(filepath.Join(g.cfg.DataDir, "secrets", "bills.key"))
	if got := g.info("bills").TargetError; r.requests.Load() > 0 || !strings.Contains(got, "secret bills.key") {
		t.Errorf("%d requests without the secret, and the error is %q", r.requests.Load(), got)
	}
	dir := string(g.cfg.SecretsDir())
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "bills.key"), []byte("whsec_c2VjcmV0\n"))
	g.awaitDead("bills", "token/ann lacks the right {may: [append]")
	g.awaitAlarm("")

	// An administrator's change does not lend the push more rights, whether it sends the target back or none.
	read := g.info("bills").Subscription
	read.Description = "changed"
	g.subscribe(access.Admin, read)
	s.Target, s.MaxDeliver = nil, 100
	g.subscribe(access.Admin, s)
	bind("biller")
	g.emit("order.placed", "2")
	if bill := g.awaitBills(1)[0]; bill.Actor != "token/ann" || bill.Cause == 0 {
		t.Errorf("the bill is %+v", bill)
	}
	for i, role := range []string{"pusher", "signer", "ann"} {
		before := r.requests.Load()
		if unbind(role); role == "ann" { // the member's stream ends a moment later
			g.awaitAlarm("[consume]")
		}
		g.emit("order.placed", "3")
		g.awaitAlarm("token/ann lacks the right")
		if r.requests.Load() != before {
			t.Errorf("a request left without the role %s", role)
		}
		bind(role)
		g.awaitBills(2 + i)
		g.awaitAlarm("")
	}
}

// Clients of earlier releases send a config without the field target.
func TestAConfigWithoutATargetKeepsIt(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	want := event.Target{StartWorkflow: "fulfil", RunID: "subject", Maker: "token/admin"}
	g.must(access.Admin, "Subscriptions/Create", `{"name":"a","start":{"now":true},"config":{"target":{"startWorkflow":"fulfil","runId":"subject","maker":"local"}}}`)
	g.bind("old", access.Worker)
	g.must("old", "Subscriptions/Update", `{"name":"a","config":{"maxDeliver":3}}`)
	g.must("old", "Subscriptions/Create", `{"name":"a","ensure":true,"start":{"now":true},"config":{"maxDeliver":4}}`)
	if got := g.info("a"); got.Target == nil || *got.Target != want || got.MaxDeliver != 4 || got.Actor != "token/old" {
		t.Fatalf("got %+v with %+v, want %+v", got, got.Target, want)
	}
	await(g.ctx, t, "a member", func() bool { return g.info("a").Members == 1 })
	for _, maker := range []string{"token/admin", "token/old"} { // the same target again makes its sender the maker
		g.must(strings.TrimPrefix(maker, "token/"), "Subscriptions/Update", `{"name":"a","config":{"target":{"startWorkflow":"other"}}}`)
		if got := g.info("a").Target.Maker; got != maker {
			t.Errorf("the maker is %s, want %s", got, maker)
		}
	}
	g.must(access.Admin, "Subscriptions/Update", `{"name":"a","config":{"target":{"startWorkflow":"third","maker":"token/old"}}}`)
	if got := g.info("a").Target.Maker; got != "token/admin" {
		t.Errorf("a changed target has the maker %s", got)
	}
	g.must("old", "Subscriptions/Update", `{"name":"a","config":{"target":{}}}`)
	await(g.ctx, t, "no member", func() bool { return g.info("a").Members == 0 })
	if got := g.info("a").Target; got != nil || len(g.targets.Pushes()) > 0 {
		t.Errorf("the target is still %+v", got)
	}
	_, answer := g.ask(access.Admin, "Subscriptions/Update", `{"name":"a","config":{"target":{"push":"https://example.org","secret":"../node.json"}}}`)
	g.wantAnswer("a path as a secret", answer, "without a path")
}

func TestGonePausesAPushAndSoDoesARestore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, r := newGateOf(t, pushing(t)), newReceiver(t)
	s := ofType("bills", "order.placed", event.Target{Push: r.URL})
	s.MaxDeliver = 1
	g.subscribe(access.Admin, s)
	g.subscribe(access.Admin, ofType("runs", "other", event.Target{StartWorkflow: "fulfil"}))
	r.status.Store(http.StatusGone)
	g.emit("order.placed", "1")
	g.awaitAlarm("is paused because the receiver answered 410")
	if got := g.info("bills"); !got.Paused || got.Dead > 0 {
		t.Errorf("after 410: %+v", got)
	}
	r.status.Store(0)
	must[client.SubscriptionInfo](t)(g.admin.ResumeSubscription(g.ctx, "bills"))
	g.awaitBills(1)
	g.awaitAlarm("")
	for as, want := range map[string]bool{access.Admin: true, "operator": false} {
		if as != access.Admin {
			g.bind(as, access.Operator)
		}
		_, metrics := g.send(g.ctx, as, http.MethodGet, "/metrics", "", nil)
		if got := strings.Contains(metrics, `edri_push_requests_total{outcome="succeeded",subscription="bills"} 1`); got != want {
			t.Errorf("%s sees the metrics of the push: %v", as, got)
		}
	}

	file := must[*os.File](t)(os.Create(filepath.Join(t.TempDir(), "backup.edri")))
	defer file.Close()
	if err := g.admin.Backup(g.ctx, client.BackupOptions{}, func() (io.Writer, error) { return file, nil }); err != nil {
		t.Fatal(err)
	}
	cfg := pushing(t)
	if err := os.MkdirAll(string(cfg.SecretsDir()), 0o700); err != nil { // an operator has put the secrets there first
		t.Fatal(err)
	}
	must[backups.RestoreInfo](t)(backups.Restore(g.ctx, backups.RestoreOptions{Path: file.Name(), DataDir: cfg.DataDir, NodeID: cfg.NodeID, RaftAdvertise: cfg.RaftListen}))
	restored := &gate{T: t, running: start(t, cfg), ctx: g.ctx, tokens: g.tokens}
	restored.admin = restored.as(access.Admin)
	restored.emit("order.placed", "2")
	await(g.ctx, t, "the member of the runs", func() bool { return restored.info("runs").Members == 1 })
	if got := restored.info("bills"); !got.Paused || !strings.Contains(got.Note, "restored") || got.Members > 0 || restored.info("runs").Paused {
		t.Errorf("after the restore: %+v", got)
	}
	must[client.SubscriptionInfo](t)(restored.admin.ResumeSubscription(g.ctx, "bills"))
	restored.awaitBills(2)
}

func TestAnEventThatAlwaysGets503HoldsOnlyItsKey(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, r := newGateOf(t, pushing(t)), newReceiver(t)
	picky := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if body, _ := io.ReadAll(request.Body); strings.Contains(string(body), "refused") {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else {
			r.Config.Handler.ServeHTTP(w, request)
		}
	}))
	t.Cleanup(picky.Close)
	s := ofType("bills", "order.placed", event.Target{Push: picky.URL})
	s.OrderingKey, s.MaxDeliver = "/key", 1
	g.subscribe(access.Admin, s)
	g.emit("order.placed", `{"key":"a","refused":true}`)
	await(g.ctx, t, "the outage", func() bool { return g.info("bills").TargetError != "" })
	g.emit("order.placed", `{"key":"a"}`)
	g.emit("order.placed", `{"key":"b"}`)
	bill := g.awaitBills(1)[0]
	if want := g.read(access.Admin, client.Query{Stream: "orders"})[2].Position; bill.Cause != want || g.info("bills").Dead > 0 {
		t.Errorf("the bill is for position %d, want %d; %+v", bill.Cause, want, g.info("bills"))
	}
}

func TestAReceiverAnswersRecordedAndUnrecordedRequests(t *testing.T) {
	t.Parallel()
	g, r := newGateOf(t, pushing(t)), newReceiver(t)
	if _, err := g.admin.ApplyTypes(g.ctx, []byte(prices), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, typ := range []string{"price.asked", "bill.asked"} {
		g.subscribe(access.Admin, ofType(typ, typ, event.Target{Push: r.URL}))
		await(g.ctx, t, "a member", func() bool { return g.info(typ).Members == 1 })
		request := event.Event{Source: "/shop", Type: typ, Data: []byte(`{"name":"pen"}`)}
		if got, err := g.admin.Call(g.ctx, "", request, client.CallOptions{}); err != nil || string(got.Data) != `{"total":7}` {
			t.Errorf("%s: got %+v, %v", typ, got, err)
		}
	}
}

func TestANodeWithoutPushAllowDoesNotPushToItsOwnMachine(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g, r := newGate(t), newReceiver(t)
	g.subscribe(access.Admin, ofType("bills", "order.placed", event.Target{Push: r.URL}))
	g.emit("order.placed", "1")
	if g.awaitAlarm("push-allow"); r.requests.Load() > 0 {
		t.Error("the receiver got a request")
	}
	codeIs(t, "delete", g.admin.DeleteSubscription(g.ctx, "bills"), "")
	g.awaitAlarm("")
}

func TestEventsStartAndSignalRunsOnceAndInOrder(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	type step struct {
		ID any `json:"id"`
		N  int `json:"n"`
	}
	const signals = 30
	g := newGate(t)
	runner := must[*workflows.Runner](t)(workflows.NewRunner(workflows.Config{}, workflows.Define("collect", 1,
		func(ctx workflows.Context, first step) ([]int, error) {
			got := []int{first.N}
			for len(got) <= signals {
				s, err := workflows.Signals[step](ctx, "paid").Receive(ctx)
				if err != nil {
					return nil, err
				}
				got = append(got, s.N)
			}
			return got, nil
		})))
	ctx, cancel := context.WithCancel(g.ctx)
	ended := make(chan error, 1)
	go func() { ended <- runner.Run(ctx, g.admin) }()
	defer func() { cancel(); <-ended }()
	for name, target := range map[string]event.Target{
		"placed": {StartWorkflow: "collect", RunID: "/id"}, "paid": {Signal: "paid", RunID: "/id"},
		"both": {StartWorkflow: "collect", Signal: "paid", RunID: "/id"}, "any": {StartWorkflow: "collect"},
	} {
		s := ofType(name, name, target)
		s.Backoff, s.MaxDeliver = []time.Duration{10 * time.Millisecond, 500 * time.Millisecond}, 100
		g.subscribe(access.Admin, s)
	}
	want := []int{0}
	for n := range signals { // the signals of a come before its run
		g.emit("paid", fmt.Sprintf(`{"id":"a","n":%d}`, n))
		g.emit("both", fmt.Sprintf(`{"id":42,"n":%d}`, n))
		want = append(want, n)
	}
	g.emit("placed", `{"id":"a"}`)
	g.emit("any", `{}`)
	anyID := event.EffectID("any", g.info("any").Generation, g.read(access.Admin, client.Query{Stream: "orders"})[2*signals+1].Position)
	for _, id := range []string{"a", "42", anyID} {
		await(g.ctx, t, "run "+id, func() bool {
			_, err := g.admin.Run(g.ctx, client.RunID{ID: id}, client.Linearizable)
			return err == nil
		})
		if id == anyID {
			break
		}
		if got := resultOf[[]int](g.ctx, t, g.admin, client.RunID{ID: id}); !slices.Equal(got, want) {
			t.Errorf("run %s got %v, want %v", id, got, want)
		}
	}
	g.emit("placed", `{"id":null}`)
	g.emit("placed", `{"other":1}`)
	g.emit("placed", `not JSON`)
	g.awaitDead("placed", "no run id at /id", "no run id at /id", "not JSON")
	again := ofType("again", "again", event.Target{StartWorkflow: "collect", RunID: "/id"})
	again.Backoff = []time.Duration{time.Hour} // the refusal is final, so there is no retry
	g.subscribe(access.Admin, again)
	g.emit("again", fmt.Sprintf(`{"id":%q}`, anyID))
	g.awaitDead("again", "is under way")
}

// A node that lags may still have the member of a subscription whose name another one has taken.
func TestAMemberLeavesTheEventsOfAnotherGenerationAlone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.subscribe(access.Admin, event.Subscription{Name: "a", Stream: "orders"})
	g.emit("order.placed", "1")
	ctx, stop := context.WithCancel(g.ctx)
	ended := make(chan error, 1)
	stale := targets.OneGeneration{Client: g.admin, Generation: g.info("a").Generation + 1}
	go func() {
		ended <- stale.Consume(ctx, "a", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
			t.Error("the event was handled")
			return managers.Settlement{}
		}})
	}()
	await(g.ctx, t, "the delivery", func() bool { return g.info("a").InFlight == 1 })
	stop()
	codeIs(t, "consume", <-ended, "")
	ctx, stop = context.WithCancel(g.ctx)
	defer stop()
	codeIs(t, "consume", g.admin.Consume(ctx, "a", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
		stop()
		return managers.Settlement{}
	}}), "")
	if g.ctx.Err() != nil {
		t.Error("the event did not come again")
	}
}
