package leader

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// monitor creates a subscription to the edri.deadletter events.
func (h *hall) monitor(name string) uint64 {
	h.Helper()
	return h.subscribe(name, &edriv1.SubscriptionConfig{Filter: `{"exact":{"type":"edri.deadletter"}}`, MaxDeliver: 1, Backoff: []int64{0}})
}

// No edri.deadletter event is appended for an edri.deadletter event that is given up: a monitor
// that cannot handle them would make them without end.
func TestDeadLetterOfADeadLetterIsNotAnnounced(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(2)
	g := h.subscribe("s", nil)
	nakking, parking, losing := h.monitor("m1"), h.monitor("m2"), h.monitor("m3")
	h.advance(g, 0, 2, 1, 2)
	h.Must(park("s", g, 1, "poison"))
	for _, m := range []uint64{nakking, parking, losing} {
		h.advance(m, 0, 3, 3)
	}
	h.Must(nak("m1", nakking, 3, "no"))
	h.Must(park("m2", parking, 3, "no"))
	h.fails(losing, routerop.FailLost, "gone", 3)
	for _, name := range []string{"m1", "m2", "m3"} {
		h.expectState(name, "cursor 3;; 3(1)")
	}
	if last := h.Core.Meta().Mark.Last; last != 3 {
		t.Errorf("the journal ends at %d, want 3", last)
	}
	// Redriven and given up once more, and after a restart, it is the same.
	h.Must(redriveOf("m1"))
	h.Reopen()
	h.Must(nak("m1", nakking, 3, "still no"))
	h.expectState("m1", "cursor 3;; 3(1)")
	if last := h.Core.Meta().Mark.Last; last != 3 {
		t.Errorf("the journal ends at %d, want 3", last)
	}
	// An event of a client is announced as ever.
	h.Must(park("s", g, 2, "poison"))
	if got := h.data(4); !strings.HasPrefix(got, "dead/s edri.deadletter s ") {
		t.Errorf("the journal has %s", got)
	}
}

// The same holds where it is given up in the entry that made it.
func TestDeadLetterIsGivenUpInItsOwnEntry(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(1)
	g, m := h.subscribe("s", nil), h.monitor("m")
	h.advance(g, 0, 1, 1)
	results, err := h.ApplyEntry(
		h.Seal(park("s", g, 1, "poison")), machinetest.LeaderCommit(ops.Advance, routerop.EncodeAdvance(m, 0, 2, []event.Position{2}, nil)), h.Seal(nak("m", m, 2, "no")),
	)
	if err != nil || results[2].Error != nil {
		t.Fatalf("got %v, %v", results, err)
	}
	h.expectState("m", "cursor 2;; 2(1)")
	if last := h.Core.Meta().Mark.Last; last != 2 {
		t.Errorf("the journal ends at %d, want 2", last)
	}
}

// The rows of announcing events go with the events.
func TestAnnouncedEventsAreForgottenWithRetention(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(10)
	g := h.subscribe("s", nil)
	h.advance(g, 0, 10, positionsUpTo(0, 10)...)
	for p := range uint64(8) {
		h.Must(park("s", g, p+1, "poison"))
	}
	if n := h.rows(rows.KindAnnounced); n != 8 {
		t.Fatalf("%d rows, want 8", n)
	}
	h.Must(redriveOf("s"))
	for p := range uint64(10) {
		h.Must(ack("s", g, p+1))
	}
	h.lead(ops.Checkpoint, routerop.EncodeCheckpoint([]routerop.Move{{Generation: g, From: 10, To: 17}}))
	if first := h.retain(18); first != 18 {
		t.Fatalf("the journal begins at %d, want 18", first)
	}
	h.publish(2)
	h.advance(g, 17, 20, 19, 20)
	for p := range uint64(2) {
		h.Must(park("s", g, p+19, "poison"))
	}
	if n := h.rows(rows.KindAnnounced); n != 3 {
		t.Errorf("%d rows are left, want 3: of positions 18, 21 and 22", n)
	}
}
