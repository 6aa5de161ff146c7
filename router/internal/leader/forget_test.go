package leader

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// parkAll gives up the events from one position to another.
func (h *hall) parkAll(g uint64, from, to event.Position) {
	h.Helper()
	h.advance(g, from-1, to, positionsUpTo(from-1, to)...)
	for p := from; p <= to; p++ {
		h.Must(park("s", g, uint64(p), "no"))
	}
}

// Only what lost its event is forgotten, the oldest first, and nobody else's.
func TestForgetDeletesTheOldestDeadLettersWithoutEvents(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(6)
	g, other := h.subscribe("s", nil), h.subscribe("other", nil)
	h.parkAll(g, 1, 5)
	h.advance(other, 0, 5, 1)
	h.Must(park("other", other, 1, "no"))
	h.lead(ops.Checkpoint, routerop.EncodeCheckpoint([]routerop.Move{{Generation: g, From: 5, To: 5}, {Generation: other, From: 5, To: 5}}))
	h.lead(ops.Forget, routerop.EncodeForget(g, 99)) // all have their events
	if n := h.rows(rows.KindDead); n != 6 {
		t.Fatalf("%d dead letters, want 6", n)
	}
	h.lead(ops.Release, routerop.EncodeUnpin([]routerop.Pinned{{ID: other, Position: 1}, {ID: g, Position: 1}, {ID: g, Position: 2}, {ID: g, Position: 3}}))
	if first := h.retain(5); first != 4 {
		t.Fatalf("the first is %d", first)
	}
	h.lead(ops.Forget, routerop.EncodeForget(g, 2))
	if got := h.state("s"); !strings.HasSuffix(got, "; 3(1) 4(1) 5(1)") {
		t.Errorf("up to 2: got %q", got)
	}
	h.lead(ops.Forget, routerop.EncodeForget(g, 99))
	if got := h.state("s"); !strings.HasSuffix(got, "; 4(1) 5(1)") {
		t.Errorf("up to 99: got %q", got)
	}
	if got := h.state("other"); !strings.HasSuffix(got, "; 1(1)") {
		t.Errorf("the other subscription has %q", got)
	}
	if n := h.Must(redriveOf("s")).GetRedriven().GetCount(); n != 2 {
		t.Errorf("%d redriven, want those that are left", n)
	}
}

// Forgotten, it would let the events behind it go on without it.
func TestADeadLetterThatHoldsItsKeyBackIsNotForgotten(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(4)
	g := h.subscribe("s", keeping())
	h.lead(ops.Advance, routerop.EncodeAdvance(g, 0, 3, positionsUpTo(0, 3), []uint64{0, 7, 0}))
	for p := range uint64(3) {
		h.Must(park("s", g, p+1, "no"))
	}
	h.lead(ops.Checkpoint, routerop.EncodeCheckpoint([]routerop.Move{{Generation: g, From: 3, To: 3}}))
	h.lead(ops.Release, routerop.EncodeUnpin([]routerop.Pinned{{ID: g, Position: 1}, {ID: g, Position: 2}, {ID: g, Position: 3}}))
	if first := h.retain(5); first != 4 {
		t.Fatalf("the first is %d", first)
	}
	h.lead(ops.Forget, routerop.EncodeForget(g, 99))
	if got := h.state("s"); !strings.HasSuffix(got, "; 2(1)") {
		t.Errorf("got %q, want 2 alone to stay", got)
	}
}

// The leader keeps the newest of those without events, and counts the others.
func TestLeaderForgetsDeadLettersBeyondTheMost(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(8)
	g := h.subscribe("s", holding())
	h.parkAll(g, 1, 5)
	k := lead(h)
	k.d.cleanup.keepGone = 2
	k.wait(holdFor / 2)
	h.parkAll(g, 6, 6)
	if n := h.rows(rows.KindDead); n != 6 {
		t.Fatalf("%d dead letters while retention is held, want 6", n)
	}
	k.wait(holdFor)
	if first := k.ended(); first <= 6 {
		t.Fatalf("the first is %d", first)
	}
	k.wait(0)
	if got := h.state("s"); !strings.HasSuffix(got, "; 5(1) 6(1)") || k.d.counts.forgotten.Load() != 4 {
		t.Errorf("got %q, %d forgotten, want the last 2 of 6", got, k.d.counts.forgotten.Load())
	}
	k.wait(0)
	if got := k.d.counts.forgotten.Load(); got != 4 || k.d.cleanup.forgetting != 0 {
		t.Errorf("%d forgotten in the end, %d on their way", got, k.d.cleanup.forgetting)
	}
}
