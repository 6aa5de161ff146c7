package leader

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// useBlocks raises the cluster's level.
func (h *hall) useBlocks() { h.Apply(core.FeatureCommit(feature.EventBlocks, 0)) }

// scanned returns the positions of the pending and done events in [from, end).
func (h *hall) scanned(generation uint64, from, end event.Position) (open, done []event.Position) {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	it := rows.ViewEvents(v, generation, from, end)
	defer it.Close()
	for it.Next() {
		if it.Done {
			done = append(done, it.Position)
		} else {
			open = append(open, it.Position)
		}
	}
	if err := it.Err(); err != nil {
		h.Fatalf("scan: %v", err)
	}
	return open, done
}

func TestEventsShareRowsUntilAnAttemptFails(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.useBlocks()
	h.publish(1)
	g := h.subscribe("s", nil)
	expectRows := func(blocks, own int) {
		t.Helper()
		if b, o := h.rows(rows.KindBlock), h.rows(rows.KindPending); b != blocks || o != own {
			t.Errorf("%d blocks and %d other rows, want %d and %d", b, o, blocks, own)
		}
	}
	const last = 3*rows.BlockPositions - 1
	cursor := event.Position(0)
	for _, to := range []event.Position{rows.BlockPositions - 1, rows.BlockPositions, rows.BlockPositions + 1, last} {
		h.advance(g, cursor, to, positionsUpTo(cursor, to)...)
		cursor = to
	}
	expectRows(3, 0)
	h.Must(nakFor("s", g, 7, time.Second))
	expectRows(3, 1)
	for p := uint64(1); p <= last; p++ {
		if r := h.Do(ack("s", g, p), add(fmt.Sprint("effect ", p))); r.Error != nil {
			t.Fatalf("ack of %d: %v", p, r.Error)
		}
	}
	expectRows(3, 1)
	h.Reopen()
	for p := uint64(1); p <= last; p++ { // the effect of p stands at p+1
		if got, want := code(h.Do(ack("s", g, p))), fmt.Sprint("already_acked by ", p); got != want {
			t.Errorf("second ack of %d: %q, want %q", p, got, want)
		}
	}
	h.lead(ops.Checkpoint, routerop.EncodeCheckpoint([]routerop.Move{{Generation: g, From: last, To: last + 2*deliveries.KeptDone}}))
	expectRows(0, 0)
}

// Acknowledgements out of order leave holes in blocks. A restart keeps the holes, and retention stops at the first.
func TestUnsettledEventsWithinBlocksOutliveARestart(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.useBlocks()
	const last = 70
	h.publish(last)
	g := h.subscribe("s", nil)
	h.advance(g, 0, last, positionsUpTo(0, last)...)
	holes := []uint64{31, 32, 40, 64}
	for p := uint64(last); p > 0; p-- {
		if !slices.Contains(holes, p) {
			h.Must(ack("s", g, p))
		}
	}
	h.Must(nak("s", g, 40, ""))
	h.pass(time.Hour)
	h.Reopen()
	h.expectState("s", "cursor 70; 31 32 40(1) 64;")
	for _, hole := range append(holes, last+1) {
		h.lead(ops.Checkpoint, routerop.EncodeCheckpoint([]routerop.Move{{Generation: g, From: last, To: last}}))
		if first := h.retain(last + 1); uint64(first) != hole {
			t.Errorf("retention stops at %d, want %d", first, hole)
		}
		h.Do(ack("s", g, hole))
	}
}

func TestAScanMergesRowsAndBlocksWithinItsBounds(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publish(1)
	g, other := h.subscribe("s", nil), h.subscribe("t", nil)
	h.advance(g, 0, 5, 2, 5)
	h.useBlocks()
	h.advance(g, 5, 200, 6, 31, 32, 33, 63, 64, 130)
	h.advance(other, 0, 200, 1, 34, 199)
	h.Must(nak("s", g, 32, ""))
	h.Must(nak("s", g, 130, "")) // its block is empty now
	h.Must(ack("s", g, 2))
	h.Must(ack("s", g, 33))
	bounds := []event.Position{0, 2, 3, 6, 7, 31, 32, 33, 34, 64, 65, 130, 131, rows.NoEnd}
	for _, from := range bounds {
		for _, end := range bounds {
			within := func(list ...event.Position) []event.Position {
				return slices.DeleteFunc(list, func(p event.Position) bool { return p < from || p >= end })
			}
			open, done := h.scanned(g, from, end)
			if !slices.Equal(open, within(5, 6, 31, 32, 63, 64, 130)) || !slices.Equal(done, within(2, 33)) {
				t.Errorf("[%d, %d) has the pending events %v and the done events %v", from, end, open, done)
			}
		}
	}
}
