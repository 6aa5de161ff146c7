package server

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

const paid = "set: shop\ntypes: {order.paid: {data: {type: object, required: [amount]}}}\nclosed: [order.]"

// Whichever operation carries an event, the event fits its type.
func TestNoWayLeadsRoundTheTypes(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.Worker)
	if _, err := g.as("ann").ApplyTypes(g.ctx, []byte(paid), client.ApplyTypesOptions{Name: "types.yaml"}); err != nil {
		t.Fatal(err)
	}
	g.must("ann", "Subscriptions/Create", `{"name":"s","start":{"first":true}}`)
	e := func(typ string) string {
		return `"event":{"id":"` + t.Name() + `","source":"/s","specVersion":"1.0","type":"` + typ + `","textData":"{}"}`
	}
	scheduled := func(typ string) string { return strings.Replace(e(typ), `"id":"`+t.Name()+`",`, "", 1) }
	later := fmt.Sprint(time.Now().Add(time.Hour).UnixNano())
	for _, typ := range []string{"order.paid", "order.unknown"} {
		for name, op := range map[string]string{
			"an append":          `{"append":{"stream":"s",` + e(typ) + `}}`,
			"a request":          `{"sendRequest":{"stream":"s","timeout":1000000000,` + strings.Replace(e(typ), `"textData"`, `"attributes":{"edrikind":{"ceString":"request"}},"textData"`, 1) + `}}`,
			"an event for later": `{"appendLater":{"stream":"s","at":` + later + `,` + e(typ) + `}}`,
			"a schedule":         `{"createSchedule":{"name":"n","spec":{"cron":"@daily","action":{"append":{"stream":"s",` + scheduled(typ) + `}}}}}`,
		} {
			if code, answer := g.ask("ann", "Events/Commit", `{"ops":[`+op+`]}`); !strings.Contains(code+answer, `event type \"`+typ) {
				t.Errorf("%s of %s: %s %s", name, typ, code, answer)
			}
		}
	}
	for e := range g.as(access.Admin).Read(g.ctx, client.Query{TypePrefix: "order."}) {
		t.Errorf("%s is in the history", e.Type)
	}
	if _, err := g.as("ann").Schedule(g.ctx, "n", client.Linearizable); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("the schedule: %v", err)
	}
}

// Clients append while the type comes. Behind it stands no event that it refuses, and no client is told
// to repeat anything.
func TestNoEventFollowsTheTypeThatRefusesIt(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	c := g.as(access.Admin)
	var began, appending sync.WaitGroup
	began.Add(8)
	for i := range 8 {
		appending.Go(func() {
			for n := 0; ; n++ {
				_, err := c.Append(g.ctx, "s", event.ExpectAny, event.Event{ID: fmt.Sprint(i, "-", n), Source: "/s", Type: "order.paid"})
				if n == 20 || n < 20 && err != nil {
					began.Done()
				}
				if err == nil && n < 10_000 {
					continue
				}
				if event.CodeOf(err) != event.CodeInvalid || n < 20 {
					t.Errorf("append %d: %v", n, err)
				}
				return
			}
		})
	}
	began.Wait()
	if _, err := c.ApplyTypes(g.ctx, []byte(paid), client.ApplyTypesOptions{}); event.CodeOf(err) != event.CodeCheckFailed {
		t.Errorf("without a reason: %v", err)
	}
	if _, err := c.ApplyTypes(g.ctx, []byte(paid), client.ApplyTypesOptions{Break: "amounts are missing"}); err != nil {
		t.Error(err)
	}
	appending.Wait()
	changes := g.read(access.Admin, client.Query{Stream: event.TypesStream})
	if len(changes) != 1 {
		t.Fatalf("%d changes", len(changes))
	}
	if late := g.read(access.Admin, client.Query{Type: "order.paid", From: changes[0].Position}); len(late) > 0 {
		t.Errorf("%d events stand behind the type that refuses them", len(late))
	}
}
