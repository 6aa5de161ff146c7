package restorer

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// beginStreams adds an entry that begins streams with long, random names.
func (h *history) beginStreams(rng *rand.Rand, count int) {
	commits := make([][]byte, count)
	for i := range commits {
		name := fmt.Sprintf("%0200d", rng.Uint64())
		first := &edriv1.Append{Stream: name, Event: &edriv1.CloudEvent{Id: name, Source: "test", SpecVersion: "1.0", Type: "test"}}
		encoded := must(proto.Marshal(&edriv1.Commit{Ops: []*edriv1.Op{{Op: &edriv1.Op_Append{Append: first}}}}))
		commits[i] = core.SealCommit(nil, encoded, must(core.CheckCommit(encoded, event.DefaultLimits())), 0)
	}
	h.commit(commits...)
}

func TestAReplayWithLittleMemoryFlushesScatteredRowsEarly(t *testing.T) {
	t.Parallel()
	h, rng := newHistory(t, 1), rand.New(rand.NewPCG(1, 1))
	for range 12 {
		h.beginStreams(rng, 400)
	}
	r := rewindable{dir: t.TempDir(), memoryBytes: 1 << 30}
	check(r.open())
	defer func() { check(r.close()) }()
	for i, e := range h.log {
		if i == len(h.log)-2 { // the last two entries find many leaves in the file
			check(r.startFlush())
			check(r.awaitFlush())
		}
		must(r.apply(e))
	}
	check(r.flushIfDue())
	if len(r.applied()) != 2 {
		t.Error("a flush began with memory to spare")
	}
	r.memoryBytes = 1 << 20
	check(r.flushIfDue())
	if len(r.applied()) != 0 {
		t.Errorf("no flush began for %d leaves in 1 MiB of memory", r.state.DirtyLeaves())
	}
}

func TestAReplayWithLittleMemoryFlushesWithinAnObject(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h, rng := newHistory(t, 1), rand.New(rand.NewPCG(1, 1))
	h.beginStreams(rng, 2000)
	h.putEntries()
	h.putBase()
	for range 6 {
		h.beginStreams(rng, 400)
	}
	h.putEntries()
	want := h.metas[len(h.metas)-2]
	s, dir := must(Open(t.Context(), Config{Store: h.store, Target: Target{Position: want.Mark.Last}})), t.TempDir()
	r := newReplay(s, nil, dir)
	r.memoryBytes = 1 << 20
	check(s.extract(t.Context(), nil, dir, s.bases()[0]))
	check(r.begin(s.bases()[0]))
	defer func() { check(r.close()) }()
	check(r.reachTarget(t.Context()))
	if got := r.state.Meta(); got.Hash != want.Hash || len(r.applied()) > 2 {
		t.Errorf("the replay is at position %d with %d entries to flush, want %d and at most 2", got.Mark.Last, len(r.applied()), want.Mark.Last)
	}
}
