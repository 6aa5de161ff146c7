package leader

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
)

// The hash covers every row that an entry writes or deletes, in their order, and every result. It was
// recorded with the last release, which has no blocks.
func TestEntriesOfAClosedLevelKeepTheirStateHash(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.Apply(core.FeatureCommit(feature.Barriers, 0))
	h.publish(8)
	g := h.subscribe("s", &edriv1.SubscriptionConfig{MaxDeliver: 3, OrderingKey: "subject"})
	h.lead(ops.Advance, routerop.EncodeAdvance(g, 0, 4, []event.Position{1, 2, 4}, []uint64{7, 0, 1 << 63}))
	h.advance(g, 4, 100, positionsUpTo(4, 100)...)
	for p := range uint64(60) {
		h.Do(ack("s", g, 3*(p%40+1)), add("effect"))
	}
	h.Must(nakFor("s", g, 1, time.Second))
	h.Must(park("s", g, 4, "no"))
	h.fails(g, routerop.FailLost, "lost", 2, 5, 7)
	h.pass(time.Second)
	h.Must(redriveOf("s"))
	h.lead(ops.Release, routerop.EncodeRelease(g, 3, routerop.MaxRelease))
	h.advance(g, 100, 20_000, 15_000)
	h.Must(ack("s", g, 7))
	h.lead(ops.Checkpoint, routerop.EncodeCheckpoint([]routerop.Move{{Generation: g, From: 20_000, To: 40_000}}))
	h.Must(seekTo("s", atFirst()))
	h.lead(ops.Sweep, routerop.EncodeSweep(g, 5))
	h.lead(ops.Sweep, routerop.EncodeSweep(g, routerop.MaxSweep))
	if got, want := h.Core.Meta().Hash, uint64(0x1075ad54a35384f7); got != want {
		t.Errorf("the state's hash is %#x, want %#x", got, want)
	}
}
