package leader

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
)

// BenchmarkSettle measures the cost of one event in apply: its part of an advance of 100,
// and its acknowledgement, 100 commits an entry.
func BenchmarkSettle(b *testing.B) {
	const batch = 100
	h := newHall(b)
	h.useBlocks()
	h.publish(1)
	g := h.subscribe("s", nil)
	cursor := event.Position(0)
	header := core.EntryHeader{Feature: 1, Epoch: testEpoch, Now: h.now, Stamp: h.now}
	b.ReportAllocs()
	for n := 0; n < b.N; n += batch {
		b.StopTimer()
		commits := [][]byte{machinetest.LeaderCommit(ops.Advance, routerop.EncodeAdvance(g, cursor, cursor+batch, positionsUpTo(cursor, cursor+batch), nil))}
		for i := range batch {
			op := &edriv1.Commit{Ops: []*edriv1.Op{ack("s", g, uint64(cursor)+uint64(i)+1)}}
			c, err := proto.Marshal(op)
			if err != nil {
				b.Fatal(err)
			}
			commits = append(commits, core.SealCommit(nil, c, core.CommitInfo{}, 0))
		}
		entry := core.EncodeEntry(header, commits)
		cursor += batch
		h.Index++
		b.StartTimer()
		if _, err := h.Core.Apply(h.Index, 1, entry); err != nil {
			b.Fatal(err)
		}
		h.Core.Publish()
		b.StopTimer()
		h.witness.notes = nil
		h.Core.Notify()
		h.witness.notes = nil
		if n%(100*batch) == 0 {
			if f := h.Core.Freeze(); f != nil {
				if err := f.Run(); err != nil {
					b.Fatal(err)
				}
			}
		}
		b.StartTimer()
	}
}
