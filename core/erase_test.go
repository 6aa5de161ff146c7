package core_test

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

func TestAnErasureBeginsASegment(t *testing.T) {
	t.Parallel()
	h := newHarness(t, registers{}, echo{}, watcher{new(int)}) // which reacts to the event
	h.apply(alone(register(50, "+")))
	for _, id := range []string{"1", "2", "3"} {
		h.apply(alone(add("s", id)))
	}
	failure := func(commit []byte) *event.Error {
		t.Helper()
		failed, err := core.DecodeResultError(h.raw(commit)[0].Result)
		if err != nil {
			t.Fatal(err)
		}
		return failed
	}
	erase := func(id string) {
		t.Helper()
		if failed := failure(core.EraseCommit(id, 0)); failed != nil {
			t.Fatal(failed)
		}
	}
	h.raw(core.PurgeCommit("s", 3, 2, 0))
	erase("a")
	if m := h.core.Meta().Mark; m.Segment != 4 || m.Last != 4 {
		t.Errorf("after an erasure: %+v, want a segment that begins at 4", m)
	}
	h.apply(alone(add("s", "4")))
	if m := h.core.Meta().Mark; m.Segment != 4 || m.Last != 5 {
		t.Errorf("the next event: %+v, want it in the same segment", m)
	}
	erase("b")
	h.reopen(false)
	v := h.core.View()
	defer v.Close()
	if got, err := v.Erasure(); err != nil || got != (core.Erasure{Position: 6, Index: 8}) {
		t.Errorf("the last erasure is %+v, %v; want position 6, after entry 8", got, err)
	}
	if m := h.core.Meta().Mark; m.Segment != 6 {
		t.Errorf("after a restart: %+v, want a segment that begins at 6", m)
	}
	if failed := failure(core.SettingCommit("erased", 1, 0)); failed == nil {
		t.Error("a setting takes its place")
	}
}

// An error's message names keys and ids, and a producer keeps its last result for ever.
func TestAnErasureDropsResultsThatQuoteData(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	session := h.openSession()
	commits := []*edriv1.Commit{
		in(session, 1, add("s", "1")), in(session, 2, addContent("s", "1", "other")),
		each(in(session, 3, add("s", "2"), at(0, add("s", "3")))), in(session, 4, add("s", "4")),
	}
	h.apply(commits...)
	repeat := func() (codes []string) {
		for _, r := range h.apply(commits...) {
			codes = append(codes, r.GetError().GetCode())
		}
		return codes
	}
	h.raw(core.FeatureCommit(3, 0))
	h.raw(core.EraseCommit("a", 0))
	if got, want := repeat(), []string{"", "id_conflict", "", ""}; !slices.Equal(got, want) {
		t.Errorf("at level 3: got %q, want %q", got, want)
	}
	h.rise()
	h.raw(core.EraseCommit("b", 0))
	h.reopen(true)
	if got, want := repeat(), []string{"", "outcome_unknown", "outcome_unknown", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
