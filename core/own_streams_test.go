package core_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/edri-io/edri/core"
)

// streams returns the names of all streams.
func (h *harness) streams() (names []string) {
	h.Helper()
	v := h.core.View()
	defer v.Close()
	list, _, err := v.Streams("", "", 1000)
	if err != nil {
		h.Fatal(err)
	}
	for _, s := range list {
		names = append(names, s.Name)
	}
	return names
}

func (h *harness) oldRunStreams(limit int) (names []string) {
	h.Helper()
	v := h.core.View()
	defer v.Close()
	for after := ""; ; {
		old, next, err := v.OldRunStreams(after, limit)
		if err != nil {
			h.Fatal(err)
		}
		if names = append(names, old...); next == "" {
			return names
		}
		after = next
	}
}

func TestStreamsOfRunsWhoseEventsAreGoneAreDropped(t *testing.T) {
	t.Parallel()
	h := newHarness(t, registers{}, echo{})
	id := 0
	appendTo := func(stream string) {
		h.Helper()
		id++
		if got := h.one(alone(register(30, fmt.Sprintf("%s:%d:x", stream, id)))); got.Error != nil {
			h.Fatalf("append to %s: %v", stream, got.Error)
		}
	}
	for _, stream := range []string{"order/1", "run/a", "run/b", "run/c", "run/a"} {
		appendTo(stream)
	}
	h.raw(core.RetainCommit(5, 0))
	h.rise()
	for limit := range 4 {
		if old := h.oldRunStreams(limit + 1); !slices.Equal(old, []string{"run/b", "run/c"}) {
			t.Errorf("%d at a time: %q", limit+1, old)
		}
	}
	// c was used again meanwhile, and the others do not qualify.
	commit := core.DropStreamsCommit([]string{"run/a", "run/b", "run/c", "order/1", "run/none"}, 0)
	appendTo("run/c")
	h.raw(commit)
	want := []string{"order/1", "run/a", "run/c"}
	if got := h.streams(); !slices.Equal(got, want) {
		t.Errorf("left are %q, want %q", got, want)
	}
	h.reopen(true)
	if got := h.streams(); !slices.Equal(got, want) {
		t.Errorf("after a restart %q are left, want %q", got, want)
	}
	appendTo("run/b")
	if got := h.echoed("7"); got != "7@1" {
		t.Errorf("a run's id that is used again: got %q", got)
	}
}

func TestARunsStreamStaysAsLongAsItsOutput(t *testing.T) {
	t.Parallel()
	h := newHarness(t, registers{}, echo{})
	for id, stream := range []string{"run/a", "run/b", "output/b", "output/a"} {
		if got := h.one(alone(register(30, fmt.Sprintf("%s:%d:x", stream, id)))); got.Error != nil {
			t.Fatalf("append to %s: %v", stream, got.Error)
		}
	}
	h.raw(core.RetainCommit(4, 0))
	h.rise()
	if old := h.oldRunStreams(10); !slices.Equal(old, []string{"run/b"}) {
		t.Errorf("got %q, want only the run without output", old)
	}
}
