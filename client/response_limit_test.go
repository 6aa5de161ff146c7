package client_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
)

// otherLimit replaces the limit that the client tells, and counts the calls of lists.
type otherLimit struct {
	http.Transport
	limit string // empty: the node ignores the limit
	lists atomic.Int32
}

const lowestLimit = "4194304"

func (o *otherLimit) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Header.Get(wire.AnswerLimitHeader) != "" {
		r.Header.Set(wire.AnswerLimitHeader, o.limit)
	}
	if strings.Contains(r.URL.Path, "/List") {
		o.lists.Add(1)
	}
	return o.Transport.RoundTrip(r)
}

func (o *otherLimit) connect(t *testing.T, url string) (context.Context, *client.Client) {
	o.Protocols = new(http.Protocols)
	o.Protocols.SetUnencryptedHTTP2(true)
	c, err := client.New(client.Config{Servers: []string{url}, HTTPClient: &http.Client{Transport: o}})
	succeeds(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(func() { cancel(); _ = c.Close(); o.CloseIdleConnections() })
	return ctx, c
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantTooLarge(t *testing.T, err error, code event.Code, effect string) {
	t.Helper()
	if text := fmt.Sprint(err); event.CodeOf(err) != code || !strings.Contains(text, "too_large") || !strings.Contains(text, effect) {
		t.Errorf("got %v, want %s with too_large and %q", err, code, effect)
	}
}

func TestOversizedListsComeInPages(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := node(t)
	ctx, c := new(otherLimit).connect(t, url)
	for set := range 6 {
		types := map[string]any{}
		for i := range 100 {
			types[fmt.Sprint("t", i, ".of", set)] = map[string]any{"data": map[string]any{"enum": []string{strings.Repeat("x", 8000)}}}
		}
		file, err := json.Marshal(map[string]any{"set": fmt.Sprint("s", set), "types": types})
		succeeds(t, err)
		_, err = c.ApplyTypes(ctx, file, client.ApplyTypesOptions{})
		succeeds(t, err)
	}
	for limit, pages := range map[string]int32{lowestLimit: 2, "": 1} {
		via := &otherLimit{limit: limit}
		ctx, c := via.connect(t, url)
		types, sets, err := c.EventTypes(ctx)
		if err != nil || len(types) != 600 || len(sets) != 6 || via.lists.Load() != pages {
			t.Errorf("got %d types and %d sets in %d pages, %v; want 600 and 6 in %d", len(types), len(sets), via.lists.Load(), err, pages)
		}
	}
}

func TestAnOversizedResultSaysThatItsCommitTookEffect(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := (&otherLimit{limit: lowestLimit}).connect(t, node(t))
	_, err := c.Bucket("default").Put(ctx, "large", make([]byte, 60<<10), client.PutOptions{})
	succeeds(t, err)
	get := client.KeyTxnOp(client.KeyTxn{Then: []client.KeyStep{client.GetKey("default", "large")}})
	small := event.Event{Source: "/test", Type: "t"}
	_, err = c.Commit(ctx, append(slices.Repeat([]client.Op{get}, 80), client.AppendOp("s", event.ExpectAny, small))...)
	wantTooLarge(t, err, event.CodeOutcomeUnknown, "took effect")
	if next, err := c.Append(ctx, "s", event.ExpectAny, small); err != nil || next.Revision != 2 {
		t.Errorf("the next append: %+v, %v; want revision 2", next, err)
	}
}

// answerLarge has a subscription answer each event of the type "asked" with a large one. It reports refused settlements.
func answerLarge(ctx context.Context, t *testing.T, c *client.Client, name string, asked func(event.Position), refused func(error)) {
	succeeds(t, c.Subscribe(ctx, event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": "asked"}}}, managers.Start{}))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		err := c.Consume(ctx, name, managers.Consumer{
			Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
				asked(d.Position)
				return managers.Settlement{Verb: managers.Ack, Effects: managers.Effects{Response: new(largeEvent())}}
			},
			Refused: func(_ managers.Delivery, err error) { refused(err) },
		})
		if ctx.Err() == nil {
			t.Errorf("Consume has ended: %v", err)
			refused(err)
		}
	})
}

func TestAnOversizedGatherFailsAtOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := (&otherLimit{limit: lowestLimit}).connect(t, node(t))
	var request atomic.Uint64
	for i := range 5 {
		answerLarge(ctx, t, c, fmt.Sprint("site", i), func(p event.Position) { request.Store(uint64(p)) }, func(error) {})
	}
	var callers sync.WaitGroup
	for range 6 { // the last ones share a stream
		callers.Go(func() {
			_, err := c.Gather(ctx, "", event.Event{Source: "/test", Type: "asked"}, 5, time.Hour)
			wantTooLarge(t, err, event.CodeOutcomeUnknown, "took effect")
		})
	}
	callers.Wait()
	_, err := c.Attach(ctx, event.Position(request.Load()))
	wantTooLarge(t, err, event.CodeTooLarge, "changed nothing")
}

func TestOversizedEffectsFailOnlyTheirDelivery(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := new(otherLimit).connect(t, servertest.Node(t, map[string]string{"max-commit-bytes": "64KiB", "max-event-bytes": "32KiB"}))
	refused, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	answerLarge(ctx, t, c, "site", func(event.Position) {}, refuse)
	_, err := c.Send(ctx, "", event.Event{Source: "/test", Type: "asked"}, client.CallOptions{Timeout: time.Hour})
	succeeds(t, err)
	<-refused.Done()
	wantTooLarge(t, context.Cause(refused), event.CodeTooLarge, "")
	_, err = c.Append(ctx, "s", event.ExpectAny, largeEvent())
	wantTooLarge(t, err, event.CodeTooLarge, "")
}
