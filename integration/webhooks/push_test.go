package webhooks

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	sdk "github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/managers"
)

const (
	secret = "whsec_dGhlIGtleSBvZiB0aGlzIHRlc3QsIDMyIGJ5dGVzISE="
	events = 300 // in each of three phases
	// note has characters that JSON encoders write in different ways.
	note = "Köln <&> \u2028 😀"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type order struct {
	N    int    `json:"n"`
	Note string `json:"note"`
}

// receiver answers each order with a bill. Each bill has a new id, so the cluster's deduplication cannot
// hide a second effect.
type receiver struct {
	t        *testing.T
	verifier *standardwebhooks.Webhook

	mu       sync.Mutex
	random   *rand.Rand
	failing  bool // at random
	down     bool
	requests int
	ids      map[string]string // webhook-id by path and event
}

func (r *receiver) with(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return // its node was killed
	}
	if request.URL.Path == "/signed" {
		if err := r.verifier.Verify(body, request.Header); err != nil {
			r.t.Errorf("verify %s: %v", body, err)
		}
	}
	request.Body = io.NopCloser(bytes.NewReader(body))
	e, err := cehttp.NewEventFromHTTPRequest(request)
	var o order
	if err != nil || e.Validate() != nil || e.DataAs(&o) != nil || o.Note != note || e.ID() != strconv.Itoa(o.N) || e.Extensions()["edristream"] != "orders" {
		r.t.Errorf("read %s with %v: got %v, %v", body, request.Header, e, err)
		return
	}
	var fault, number int
	var down bool
	r.with(func() {
		key, id := request.URL.Path+e.ID(), request.Header.Get("webhook-id")
		if before, ok := r.ids[key]; ok && before != id || id == "" || id != request.Header.Get("Idempotency-Key") {
			r.t.Errorf("event %s has the ids %q, %q and %q", key, before, id, request.Header.Get("Idempotency-Key"))
		}
		r.ids[key] = id
		r.requests++
		if number, down = r.requests, r.down; r.failing {
			fault = r.random.IntN(12)
		}
	})
	switch {
	case down:
		w.WriteHeader(http.StatusServiceUnavailable)
	case fault == 1:
		http.Error(w, "<html>\r\n<h1>broken</h1>", http.StatusInternalServerError)
	case fault == 2: // after the work is done, the answer is cut
		w.Header().Set("Content-Length", "100")
		_, _ = io.WriteString(w, "{")
	case fault == 3:
		panic(http.ErrAbortHandler)
	case fault == 4:
		w.Header().Set("Content-Type", "application/cloudevents+json")
		_, _ = io.WriteString(w, "garbage")
	default:
		bill := sdk.New()
		bill.SetID(strconv.Itoa(number))
		bill.SetSource("/billing")
		bill.SetType("bill.made")
		bill.SetSubject("bills" + request.URL.Path)
		_ = bill.SetData(sdk.ApplicationJSON, o)
		ctx := binding.WithForceStructured(request.Context())
		if number%2 == 0 {
			ctx = binding.WithForceBinary(request.Context())
		}
		_ = cehttp.WriteResponseWriter(ctx, binding.ToMessage(&bill), http.StatusOK, w) // its node may be gone
	}
}

func TestEachEventHasOneEffectThroughFailuresAnOutageAndAKilledLeader(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	verifier, err := standardwebhooks.NewWebhook(secret)
	must(t, err)
	r := &receiver{t: t, verifier: verifier, random: rand.New(rand.NewPCG(1, 2)), ids: map[string]string{}}
	web := httptest.NewServer(r)
	defer web.Close()
	binaries, secrets := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(secrets, "billing.key"), []byte(secret+"\r\n"), 0o600))
	must(t, cluster.Build(ctx, binaries))
	nodes, err := cluster.Start(ctx, cluster.Config{Dir: t.TempDir(), Binaries: binaries, Args: []string{"--secrets", secrets, "--push-allow", "127.0.0.1"}})
	must(t, err)
	defer nodes.Close()
	must(t, nodes.WaitReady(ctx))
	c, err := client.New(client.Config{Servers: nodes.URLs()})
	must(t, err)
	defer c.Close()

	await := func(what string, holds func() bool) {
		t.Helper()
		for !holds() {
			select {
			case <-ctx.Done():
				t.Fatalf("waited in vain for %s", what)
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
	targets := map[string]event.Target{"signed": {Push: web.URL + "/signed", Secret: "billing.key"}, "binary": {Push: web.URL + "/binary", Binary: true}}
	define := func(maxDeliver int) {
		for name, target := range targets {
			await("feature level 4 and three members", func() bool {
				_, err := c.EnsureSubscription(ctx, event.Subscription{
					Name: name, Stream: "orders", Target: &target, MaxDeliver: maxDeliver, Backoff: []time.Duration{10 * time.Millisecond},
				}, managers.Start{First: true})
				info, _ := c.Subscription(ctx, name, client.Linearizable)
				return err == nil && info.Members == 3
			})
		}
	}
	sent := 0
	send := func() {
		var ops []client.Op
		for range events {
			sent++
			ops = append(ops, client.AppendOp("orders", event.ExpectAny, event.Event{
				ID: strconv.Itoa(sent), Source: "/shop", Type: "order.placed", DataContentType: "application/json",
				Data: fmt.Appendf(nil, `{ "n": %d, "note": "%s" }`, sent, note),
			}))
		}
		_, err := c.Commit(ctx, ops...)
		must(t, err)
	}
	check := func(phase string) {
		t.Helper()
		for name := range targets {
			bills := map[string]int{}
			await("the bills "+phase, func() bool {
				clear(bills)
				for e, err := range c.Read(ctx, client.Query{Stream: "bills/" + name, Consistency: client.Linearizable}) {
					must(t, err)
					if bills[e.Extensions[event.AttrCausation].String()]++; !strings.Contains(string(e.Data), "Köln") {
						t.Fatalf("a bill has %s", e.Data)
					}
				}
				info, err := c.Subscription(ctx, name, client.Linearizable)
				if must(t, err); info.Dead > 0 {
					t.Fatalf("%s %s: %d dead letters", name, phase, info.Dead)
				}
				return len(bills) == sent && info.Pending == 0
			})
			for id, n := range bills {
				if n != 1 {
					t.Errorf("%s %s: order %s has %d bills", name, phase, id, n)
				}
			}
		}
	}

	define(100)
	r.with(func() { r.failing = true })
	send()
	check("after random failures")

	// Each event would be dead if three of its requests counted. Two attempts are left for elections.
	r.with(func() { r.failing, r.down = false, true })
	define(3)
	send()
	for _, n := range nodes.Nodes() {
		await("requests of "+n.Name, func() bool { return returned(ctx, n) > 0 })
	}
	first := 0
	r.with(func() { first = r.requests })
	await("more probes", func() (enough bool) {
		r.with(func() { enough = r.requests >= first+12 })
		return enough
	})
	r.with(func() { r.down = false })
	check("after the outage")

	define(100)
	r.with(func() { r.failing, first = true, r.requests })
	leader, err := nodes.Leader(ctx)
	must(t, err)
	send()
	await("pushes under way", func() (some bool) {
		r.with(func() { some = r.requests > first })
		return some
	})
	must(t, leader.Kill())
	check("after the leader's death")
}

// returned is the number of requests of the subscription signed that a node has handed back.
func returned(ctx context.Context, n *cluster.Node) (count int) {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, n.URL()+"/metrics", nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	_, rest, _ := strings.Cut(string(text), `edri_push_requests_total{outcome="returned",subscription="signed"} `)
	_, _ = fmt.Sscan(rest, &count)
	return count
}
