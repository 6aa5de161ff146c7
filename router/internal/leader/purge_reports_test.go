package leader

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// It is not parallel, because it counts allocations.
func TestAPurgeReadsEachDeadLetterReportOnce(t *testing.T) {
	const letters = 2500
	h := newHall(t)
	generation := h.subscribe("clerks", &edriv1.SubscriptionConfig{})
	var cursor event.Position
	parkNew := func(stream string) {
		h.events++
		op := add(fmt.Sprint("event ", h.events))
		op.GetAppend().Stream = stream
		p := event.Position(h.Must(op).GetAppended().GetPosition())
		h.advance(generation, cursor, p, p)
		h.Must(park("clerks", generation, uint64(p), "the reason quotes the event"))
		cursor = p
	}
	search := func(stream string) []core.Leftover {
		v := h.Core.View()
		defer v.Close()
		list, err := v.Dependents(stream, cursor)
		if err != nil {
			t.Fatal(err)
		}
		return list
	}
	purge := func(stream string, want int) {
		t.Helper()
		got := 0
		for _, o := range search(stream) {
			got += len(o.Purges)
			if len(o.Purges) > 1000 {
				t.Errorf("one operation purges %d events, which holds up apply", len(o.Purges))
			}
			h.lead(o.Op, o.Body)
		}
		if got != want {
			t.Errorf("the purge of %s takes %d reports, want %d", stream, got, want)
		}
	}
	parkNew("few")
	for range letters {
		parkNew("many")
	}
	purge("few", 1)
	if allocations := testing.AllocsPerRun(3, func() { search("few") }); allocations > letters/10 {
		t.Errorf("another search makes %v allocations, so it reads all reports again", allocations)
	}
	parkNew("few")
	purge("few", 1)
	purge("many", letters)
	purge("many", 0)
}
