package server

import (
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestCopiesWithCountedIDsAreKnownByTheirFirstCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	north, south, hq := newLinked(t, single(t)), newLinked(t, single(t)), newLinked(t, single(t))
	bill := func(n *linked, id, typ, data string) {
		e := event.Event{ID: id, Source: "/workflows/bill", Type: typ, Data: []byte(data)}
		if must[client.Appended](t)(n.Append(n.ctx, "bills", event.ExpectAny, e)).Duplicate {
			t.Errorf("a copy has taken the place of %s", id)
		}
	}
	link := func(n *linked, as string) {
		config := client.LinkConfig{To: []string{hq.URL()}, As: as, Send: anyType}
		must[client.Link](t)(n.CreateLink(n.ctx, "hq", config, managers.Start{First: true}))
	}
	for name, n := range map[string]*linked{"north": north, "south": south} {
		bill(n, "7/1/0", "t", "equal")
		bill(n, "7/2/0", "t", name)
	}
	link(north, "north")
	hq.has("7/1/0", "7/2/0")
	south.put("s:t:s1")
	link(south, "south")
	hq.has("7/1/0", "7/2/0", "7/1/0", "7/2/0", "s1")
	bill(hq, "7/1/0", "t", "equal")
	bill(hq, "7/2/0", "t", "hq")

	// North's events come again by a second way.
	north.ok(north.DeleteLink(north.ctx, "hq"))
	north.put("s:t:n1")
	must[client.Link](t)(north.CreateLink(north.ctx, "south", client.LinkConfig{To: []string{south.URL()}, As: "north", Send: anyType}, managers.Start{First: true}))
	hq.has("7/1/0", "7/2/0", "7/1/0", "7/2/0", "s1", "n1")
	if skipped := hq.events(client.Query{Type: "edri.link.skipped"}); len(skipped) > 0 {
		t.Errorf("skipped: %v", skipped)
	}

	must[[]client.TypeDifference](t)(hq.ApplyTypes(hq.ctx, []byte(`{set: s, types: {typed: {data: {type: object}}}}`), client.ApplyTypesOptions{}))
	bill(south, "7/3/0", "typed", "no object")
	south.is("hq", client.LinkStopped, `id "7/3/0"`)
}
