package connector

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/links"
)

func (c *cluster) commit(op int32, m proto.Message) {
	c.t.Helper()
	sealed, err := c.seal(wire.AppendOp(nil, op, must(proto.Marshal(m)), nil))
	if err != nil {
		c.t.Fatal(err)
	}
	c.apply(sealed)
}

// subscribe makes a subscription that is named after its type.
func (c *cluster) subscribe(typ string) {
	c.t.Helper()
	c.commit(ops.CreateSubscription, &edriv1.CreateSubscription{
		Name: typ, Config: &edriv1.SubscriptionConfig{Filter: `{"exact":{"type":"` + typ + `"}}`}, Start: &edriv1.Start{Start: &edriv1.Start_First{First: true}},
	})
}

func TestTheDemandFollowsTheSubscriptionsWithinASecond(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		site, hub := w.open("site", nil), w.open("hub", nil)
		site.link("hub", &edriv1.LinkConfig{Share: []string{"order.*"}}, nil)
		time.Sleep(time.Second)
		// Another change comes at each distance before, also within the pause between two looks.
		for i, distance := range []time.Duration{time.Millisecond, demandPause / 2, demandPause, time.Minute} {
			typ := fmt.Sprint("order.", i)
			site.subscribe(fmt.Sprint("other.", i))
			hub.put(typ, 1)
			time.Sleep(distance)
			site.subscribe(typ)
			wanted := hub.put(typ, 1)
			time.Sleep(time.Second)
			_, copies := site.events(typ)
			// An event of the last moment before may come too.
			if ids := idsOf(copies); len(ids) == 0 || ids[len(ids)-1] != wanted[0] || len(ids) > 1 && distance > demandPause {
				t.Fatalf("after %v: the site has %v, want %v", distance, ids, wanted)
			}
			site.commit(ops.DeleteSubscription, &edriv1.DeleteSubscription{Name: typ})
			time.Sleep(time.Second)
			hub.put(typ, 1)
			time.Sleep(time.Minute)
			site.has(typ, idsOf(copies))
		}
	})
}

func TestASwitchAwaitsOnlyTheSitesThatMayAnswer(t *testing.T) {
	t.Parallel()
	paris, rome, day := event.Epoch{1}, event.Epoch{2}, 24*time.Hour
	l := &links.Link{Accepted: true, Peer: origin.Lineage{{Epoch: paris}}, Config: links.Config{Share: []string{"stock.*"}, Ask: []string{"*"}, MaxHoldAge: day}}
	for pattern, want := range map[string]bool{"stock.count": true, "*": true, "price.asked": false} {
		if s := subscription(forward.Answer(pattern), []string{pattern}, ""); offers(l, &s) != want {
			t.Errorf("the link offers %s: %v", pattern, !want)
		}
	}
	for name, c := range map[string]struct {
		last          []event.Epoch
		state         string
		vacant, since time.Duration
		want          bool
	}{
		"away":                          {[]event.Epoch{paris}, stateDown, day / 2, day / 2, true},
		"gone for good":                 {[]event.Epoch{paris}, stateDown, 2 * day, 2 * day, false},
		"another site answered":         {[]event.Epoch{rome}, stateDown, time.Second, time.Second, false},
		"away since before this leader": {nil, stateDown, day / 2, day / 2, true},
		"just back":                     {[]event.Epoch{paris}, stateConnected, day / 2, time.Second, true},
		"just left":                     {[]event.Epoch{paris}, stateConnected, time.Second, day, true},
		"connected, and no member":      {nil, stateConnected, time.Hour, time.Hour, false},
	} {
		a := &answerers{clusters: c.last, seen: time.Now().Add(-c.vacant)}
		if got := a.awaits(l, condition{state: c.state, since: time.Now().Add(-c.since)}); got != c.want {
			t.Errorf("%s: awaited %v, want %v", name, got, c.want)
		}
	}
}
