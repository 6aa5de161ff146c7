package server

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestFetchesAreHeldToBoundsAndRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.Worker)
	answers := func(procedure, message, want string) {
		t.Helper()
		if _, got := g.ask(access.Admin, "Subscriptions/"+procedure, message); !strings.Contains(got, want) {
			t.Errorf("%s %.80s: got %s, want %s", procedure, message, got, want)
		}
	}
	answers("Create", `{"name":"s","config":{"version":2},"start":{"now":true}}`, "generation")
	answers("Fetch", `{"subscription":"s","limit":1001}`, "invalid: limit 1001")
	answers("Fetch", `{"subscription":"s","wait":-1}`, "invalid: wait -1ns")
	answers("Fetch", `{"subscription":"s","wait":301e9}`, "invalid: wait 5m1s")
	answers("Extend", `{"subscription":"s","held":[{}`+strings.Repeat(",{}", 1000)+`]}`, "too_large")

	members := func(want bool) {
		t.Helper()
		await(g.ctx, t, "the fetch comes or goes", func() bool {
			_, got := g.ask(access.Admin, "Subscriptions/Get", `{"name":"s"}`)
			return strings.Contains(got, `"members"`) == want
		})
	}
	// interrupt does something while a fetch waits, and checks how that ends.
	interrupt := func(as, want string, do func(leave func())) {
		t.Helper()
		ctx, leave := context.WithCancel(g.ctx)
		defer leave()
		ended := make(chan string, 1)
		go func() {
			defer close(ended)
			_, got := g.send(ctx, as, http.MethodPost, "/edri.v1.Subscriptions/Fetch", "application/json", []byte(`{"subscription":"s","wait":300e9}`))
			ended <- got
		}()
		members(true)
		do(leave)
		if got := <-ended; !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
		members(false)
	}
	await(g.ctx, t, "an older version is refused", func() bool {
		code, _ := g.ask(access.Admin, "Subscriptions/Fetch", `{"subscription":"s","version":1}`)
		return code == "already_exists"
	})
	interrupt("ann", "context canceled", func(leave func()) { leave() })
	interrupt("ann", "denied: ", func(func()) {
		g.ask(access.Admin, "Access/UnbindRole", `{"principal":"token/ann","role":"worker"}`)
	})
	interrupt(access.Admin, "not_found: ", func(func()) { answers("Delete", `{"name":"s"}`, "{}") })
}

func TestAFetchKeepsItsWaitIfItsSubscriptionIsCreatedAgain(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	var calls sync.WaitGroup
	defer calls.Wait()
	for i := range 200 { // only a fetch that notices the deletion late finds the new subscription
		name := fmt.Sprintf(`"s%d"`, i)
		create := `{"name":` + name + `,"start":{"now":true}}`
		g.must(access.Admin, "Subscriptions/Create", create)
		calls.Go(func() {
			began := time.Now()
			_, answer := g.ask(access.Admin, "Subscriptions/Fetch", `{"subscription":`+name+`,"wait":4e9}`)
			if took := time.Since(began); took >= 7*time.Second {
				t.Errorf("got %s after %v, want an answer after 4s", answer, took)
			}
		})
		calls.Go(func() {
			time.Sleep(3 * time.Second)
			var deleted sync.WaitGroup
			defer deleted.Wait()
			deleted.Go(func() { g.ask(access.Admin, "Subscriptions/Delete", `{"name":`+name+`}`) })
			time.Sleep(time.Duration(i%20) * 50 * time.Microsecond)
			g.ask(access.Admin, "Subscriptions/Create", create)
		})
	}
}

func TestARedriveLeavesDeadLettersThatItCannotDeliver(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.must(access.Admin, "Subscriptions/Create", `{"name":"s","config":{"filter":"{\"exact\":{\"type\":\"job\"}}"},"start":{"now":true}}`)
	purged, kept := g.put("purged", "job", "1"), g.put("kept", "job", "2")
	request := must[event.Position](t)(g.admin.Send(g.ctx, "asked", event.Event{Source: "/test", Type: "job"}, client.CallOptions{Timeout: time.Hour}))
	delivery := regexp.MustCompile(`"(position|token)": ?"[^"]+"`)
	reject := func() {
		t.Helper()
		fields := delivery.FindAllString(g.must(access.Admin, "Subscriptions/Fetch", `{"subscription":"s","wait":20e9}`), -1)
		g.wantAnswer("settle", g.do(access.Admin, `{"settle":{"subscription":"s","verb":"PARK",`+fields[0]+","+fields[len(fields)-1]+`}}`), "results")
	}
	for range 3 {
		reject()
	}
	g.fine(g.admin.PurgeStream(g.ctx, "purged", 2))
	await(g.ctx, t, "the request is given up", func() bool { return len(g.read(access.Admin, client.Query{Type: "edri.request.given_up"})) > 0 })
	for _, test := range []struct {
		positions []event.Position
		count     int
	}{{[]event.Position{purged, request}, 0}, {[]event.Position{purged, kept}, 1}, {nil, 1}} {
		redrive := func() (int, error) { return g.admin.Redrive(g.ctx, "s", test.positions...) }
		if test.positions == nil {
			redrive = func() (int, error) { return g.admin.RedriveAll(g.ctx, "s") }
		}
		count, err := redrive()
		dead := 0
		for _, err := range g.admin.DeadLetters(g.ctx, "s", client.Linearizable) {
			g.fine(err)
			dead++
		}
		if count != test.count || dead != 3-count || err != nil {
			t.Fatalf("%+v: got %d and %v, and %d dead letters are left", test, count, err, dead)
		}
		if count > 0 {
			reject()
		}
	}
}
