package server

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// whereEvents have letters as ids. The event z ends each tail.
var whereEvents = []event.Event{
	{ID: "a", Data: []byte(`{"total":70.50,"items":[{"sku":"x"},{"sku":"y"}]}`), Time: time.Date(2020, 3, 5, 0, 0, 0, 0, time.UTC)},
	{ID: "b", Data: []byte(`{"total":9007199254740993,"odd name":null}`)},
	{ID: "c", Data: []byte(`{"total":9007199254740992}`)},
	{ID: "d", Data: []byte(`{"total":1e999999999,"total":"70.5"}`)},
	{ID: "e", Data: []byte(`{"total":70.5`)},
	{ID: "f", Data: []byte(`{"total":70.5}`), DataContentType: "text/plain"},
	{ID: "z"},
}

var whereTable = []struct{ where, want string }{
	{`unchecked(data.total = 70.5)`, "a"},
	{`unchecked(data.total != 70.5)`, "bcdef"},
	{`data.total > 9007199254740992`, "b"},
	{`data.items[*].sku = "y" or data["odd name"] = null`, "ab"},
	{`time >= "2020-03-01" and time < "2020-04-01"`, "a"},
	{`data.total > 70 and data.total < 71`, "ad"},
	{`time > "2021-01-01" and not exists time`, "bcdef"},
	{`stream = "orders" and not exists data.total`, "ef"},
}

func TestAWhereSelectsTheSameEventsEverywhere(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGateOf(t, pushing(t))
	appendAll := func(events []event.Event) {
		for _, e := range events {
			e.Source, e.Type = "/shop", "order.placed"
			_, err := g.admin.Append(g.ctx, "orders", event.ExpectAny, e)
			g.fine(err)
		}
	}
	ways := map[string]func(name, where string) (ids func() string){
		"read": g.readWhere, "tail": g.tailWhere, "sse": g.followWhere,
		"member": g.consumeWhere, "push": g.pushWhere, "workflow": g.startWhere,
	}
	appendAll(whereEvents[:2]) // the others come live
	var checks []func()
	for i, c := range whereTable {
		for way, begin := range ways {
			ids := begin(fmt.Sprint(way, i), c.where+` or id = "z"`)
			checks = append(checks, func() {
				got := ids()
				if got != c.want+"z" {
					t.Errorf("%s with %s: got %s, want %sz", way, c.where, got, c.want)
				}
			})
		}
	}
	appendAll(whereEvents[2:])
	for _, check := range checks {
		check()
	}
}

func (g *gate) readWhere(_, where string) func() string {
	return func() (ids string) {
		for _, e := range g.read(access.Admin, client.Query{Stream: "orders", Where: where}) {
			ids += e.ID
		}
		return ids
	}
}

func (g *gate) tailWhere(_, where string) func() string {
	var seen seenIDs
	g.background(func(ctx context.Context) error {
		for e, err := range g.admin.Tail(ctx, client.Query{Stream: "orders", From: 1, Where: where}) {
			if err != nil {
				return err
			}
			seen.add(e.ID)
		}
		return nil
	})
	return func() string { return seen.awaitLast(g) }
}

func (g *gate) followWhere(_, where string) func() string {
	address := g.URL() + "/v1/events?follow=true&stream=orders&from=1&where=" + url.QueryEscape(where)
	request := must[*http.Request](g.T)(http.NewRequestWithContext(g.ctx, http.MethodGet, address, nil))
	request.Header.Set("Accept", "text/event-stream")
	request.Header.Set("Authorization", "Bearer "+g.tokens[access.Admin])
	response := must[*http.Response](g.T)(g.http.Do(request))
	return func() (ids string) {
		defer response.Body.Close()
		lines := bufio.NewScanner(response.Body)
		for !strings.HasSuffix(ids, "z") && lines.Scan() {
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				var e struct{ ID string }
				g.fine(json.Unmarshal([]byte(data), &e))
				ids += e.ID
			}
		}
		return ids
	}
}

func (g *gate) subscribeWhere(name, where string, target *event.Target) {
	s := event.Subscription{Name: name, Stream: "orders", Where: where, OrderingKey: event.OrderByStream, Target: target}
	_, err := g.admin.CreateSubscription(g.ctx, s, managers.Start{First: true})
	g.fine(err)
}

func (g *gate) consumeWhere(name, where string) func() string {
	var seen seenIDs
	g.subscribeWhere(name, where, nil)
	g.background(func(ctx context.Context) error {
		return g.admin.Consume(ctx, name, managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			seen.add(d.ID)
			return managers.Settlement{}
		}})
	})
	return func() string { return seen.awaitLast(g) }
}

func (g *gate) pushWhere(name, where string) func() string {
	var seen seenIDs
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { seen.add(r.Header.Get("ce-id")) }))
	g.Cleanup(receiver.Close)
	g.subscribeWhere(name, where, &event.Target{Push: receiver.URL, Binary: true})
	return func() string { return seen.awaitLast(g) }
}

// startWhere also counts dead letters, since data that is not JSON starts no run.
func (g *gate) startWhere(name, where string) func() string {
	g.fine(g.admin.Define(g.ctx, workflows.Definition{Name: name, Version: 1}))
	g.subscribeWhere(name, where, &event.Target{StartWorkflow: name})
	return func() (ids string) {
		events := g.read(access.Admin, client.Query{Stream: "orders"})
		var info client.SubscriptionInfo
		await(g.ctx, g.T, "the runs of "+name, func() bool {
			info = g.info(name)
			return info.Cursor >= events[len(events)-1].Position && info.Pending == 0
		})
		var dead []event.Position
		for d, err := range g.admin.DeadLetters(g.ctx, name, client.Linearizable) {
			g.fine(err)
			dead = append(dead, d.Position)
		}
		for _, e := range events {
			_, err := g.admin.Run(g.ctx, client.RunID{ID: event.EffectID(name, info.Generation, e.Position)}, client.Linearizable)
			if err == nil || e.ID >= "e" && slices.Contains(dead, e.Position) {
				ids += e.ID
			}
		}
		return ids
	}
}

// seenIDs collects ids in their order, without redeliveries.
type seenIDs struct {
	mu  sync.Mutex
	ids string
}

func (s *seenIDs) add(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ids = strings.TrimSuffix(s.ids, id) + id
}

func (s *seenIDs) awaitLast(g *gate) (ids string) {
	await(g.ctx, g.T, "the event z", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		ids = s.ids
		return strings.HasSuffix(ids, "z")
	})
	return ids
}

func TestAWhereRevealsNothingAboutHiddenEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.role("ann", "read streams open", "define,read subscriptions *", "append streams dead/*")
	g.subscribe(access.Admin, event.Subscription{Name: "foreign", Stream: "orders"})
	g.emit("order.placed", `{"total":7}`)
	g.put("open", "order.placed", "visible")
	answers := func(where string) (list []string) {
		for _, query := range []string{"limit=1", "reverse=true", "type=order.placed", "stream_prefix=o", "stream=orders"} {
			status, body := g.send(g.ctx, "ann", http.MethodGet, "/v1/events?"+query+"&where="+url.QueryEscape(where), "", nil)
			list = append(list, fmt.Sprint(status, body))
		}
		return list
	}
	const matching, other = `data.total = 7 or data = 1`, `data.total = 8 or data = 1`
	got, want := answers(matching), answers(other)
	if !slices.Equal(got, want) || !strings.Contains(got[0], "visible") {
		t.Errorf("if a hidden event matches: %q\notherwise: %q", got, want)
	}

	// The counts of a subscription would answer the same question.
	ann := g.as("ann")
	for _, s := range []event.Subscription{{Name: "all"}, {Name: "prefix", StreamPrefix: "o"}, {Name: "foreign", Stream: "orders"}} {
		s.Where = `stream = "open" or ` + matching
		_, err := ann.EnsureSubscription(g.ctx, s, managers.Start{First: true})
		codeIs(t, "define "+s.Name, err, event.CodeDenied)
		_, err = ann.UpdateSubscription(g.ctx, s, false)
		codeIs(t, "update "+s.Name, err, event.CodeDenied)
	}
	// A where only narrows: it reaches neither other streams nor edri's own events.
	g.role("bob", "read streams *", "define,read subscriptions *", "append streams dead/*")
	for as, s := range map[string]event.Subscription{
		"ann": {Name: "ann", Stream: "open", Where: `stream = "orders" or data = 1`},
		"bob": {Name: "bob", Where: `type prefix "edri." or unchecked(data = 1)`},
	} {
		_, err := g.as(as).CreateSubscription(g.ctx, s, managers.Start{First: true})
		g.fine(err)
		var counts struct {
			Pending int
			Backlog struct{ Matching int }
		}
		g.fine(json.Unmarshal([]byte(g.must(as, "Subscriptions/Get", fmt.Sprintf(`{"name":%q,"backlog":true}`, as))), &counts))
		if counts.Pending+counts.Backlog.Matching != 1 {
			t.Errorf("%s counts %+v, want only the visible event", as, counts)
		}
	}
}
