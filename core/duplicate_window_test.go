package core_test

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
)

func (h *harness) setWindow(size uint64) *edriv1.CommitResult {
	h.Helper()
	return h.decode(h.raw(core.SettingCommit(core.SettingWindow, size, 0))[0].Result)
}

func TestWindowSettingIsChecked(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, size := range []uint64{0, core.MaxWindow + 1} {
		if got := brief(h.setWindow(size)); got != "error invalid" {
			t.Errorf("%d: got %q", size, got)
		}
	}
	if got := brief(h.decode(h.raw(core.SettingCommit("other", 5, 0))[0].Result)); got != "error invalid" {
		t.Errorf("another setting: got %q", got)
	}
	if got := brief(h.setWindow(7)); got != "0: ok" {
		t.Errorf("7: got %q", got)
	}
}

func TestIdsAreUniqueAmongTheLastEvents(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.setWindow(3)
	h.one(alone(add("a", "1"), add("a", "2"), add("a", "3")))
	for i, step := range []struct {
		commit *edriv1.Commit
		want   string
	}{
		{alone(add("a", "1")), "3: dup 1"},
		{alone(add("a", "4")), "4: 4@4"},                      // 1 is out
		{alone(add("a", "2")), "4: dup 2"},                    // 2 is the oldest within
		{alone(add("a", "5"), add("a", "2")), "5: 5@5 dup 2"}, // judged as the commit began
		{alone(add("a", "1")), "6: 6@6"},
		{alone(addContent("a", "2", "other")), "7: 7@7"},
		{alone(add("a", "1"), add("a", "7"), add("a", "8"), add("a", "9"), add("a", "7")), "10: dup 6 8@8 9@9 10@10 dup 8"},
	} {
		if i%2 == 1 {
			h.reopen(i%3 == 0)
		}
		if got := brief(h.one(step.commit)); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestDuplicatesAreFoundInRowsAndInTheEntryThatAppliesThem(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.one(alone(add("a", "1"), add("a", "2")))
	h.flush()
	h.one(alone(add("a", "3")))
	for range 2 {
		got := h.apply(
			alone(add("a", "4"), add("a", "5")),
			alone(add("a", "5"), add("a", "2"), add("a", "3"), add("a", "4")),
			alone(addContent("a", "2", "other")),
		)
		for i, want := range []string{"", "5: dup 5 dup 2 dup 3 dup 4", "error id_conflict at 2"} {
			if i > 0 && brief(got[i]) != want {
				t.Errorf("commit %d: got %q, want %q", i, brief(got[i]), want)
			}
		}
		h.reopen(true)
	}
}

func TestFailedCommitLeavesTheWindowAlone(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.setWindow(2)
	h.one(alone(add("a", "1"), add("a", "2")))
	h.one(alone(add("a", "3"), add("a", "4"), at(99, add("a", "5"))))
	if got := brief(h.one(alone(add("a", "1"), add("a", "2")))); got != "2: dup 1 dup 2" {
		t.Errorf("got %q", got)
	}
}

func TestGrowingWindowBringsNothingBack(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for i := range 10 {
		h.one(alone(add("a", fmt.Sprint(i+1))))
	}
	h.setWindow(4) // 7 to 10 remain
	h.setWindow(8)
	h.reopen(true)
	if floor, last, _ := core.WindowBounds(t, h.core); floor != 7 || last != 10 {
		t.Fatalf("window is %d to %d", floor, last)
	}
	if got := brief(h.one(alone(add("a", "6"), add("a", "7")))); got != "11: 11@11 dup 7" {
		t.Errorf("got %q", got)
	}
	for i := range 10 {
		h.one(alone(add("a", fmt.Sprint(i+20))))
	}
	if floor, last, _ := core.WindowBounds(t, h.core); floor != 14 || last != 21 {
		t.Errorf("window is %d to %d, want the last 8", floor, last)
	}
}

func TestFingerprintsBelowTheWindowAreDeleted(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.setWindow(250)
	id := 0
	for range 52 { // rows are deleted at the last
		var ops []*edriv1.Op
		for range 100 {
			id++
			ops = append(ops, add("a", fmt.Sprint(id)))
		}
		h.one(alone(ops...))
	}
	if _, _, rows := core.WindowBounds(t, h.core); rows > 15 {
		t.Errorf("%d rows are kept for a window of one", rows)
	}
	h.reopen(true)
	if got := brief(h.one(alone(add("a", fmt.Sprint(id-249)), add("a", fmt.Sprint(id-250))))); got != "5201: dup 4951 5201@5201" {
		t.Errorf("got %q", got)
	}
}

// An event that its caller has not looked for must be found by the window, or the commit
// is not executed.
func TestACommitRestsOnNoLaterWindowThanItSays(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.setWindow(3)
	p := h.openProducer("p").Session
	from := func(position, sequence uint64, ids ...string) *edriv1.Commit {
		c := in(p, sequence)
		for _, id := range ids {
			c.Ops = append(c.Ops, add("a", id))
		}
		c.Unsearched = position
		return each(c)
	}
	for i, step := range []struct {
		commit *edriv1.Commit
		want   string
	}{
		{from(1, 1, "1", "2", "3"), "3: 1@1 2@2 3@3"},
		{from(1, 2, "4"), "4: 4@4"}, // judged as the commit began
		{from(1, 3, "1"), "error compacted"},
		{from(2, 3, "2", "5"), "5: dup 2 5@5"}, // no sequence was consumed
		{from(2, 3, "2", "5"), "5: dup 2 5@5"}, // a repeat gets its result
		{from(0, 4, "1"), "6: 6@6"},            // nothing is asked for
		{&edriv1.Commit{Ops: []*edriv1.Op{add("a", "7")}, Unsearched: 3}, "error compacted"},
		{&edriv1.Commit{Ops: []*edriv1.Op{add("a", "7")}, Unsearched: 4}, "7: 7@7"},
	} {
		if got := brief(h.one(step.commit)); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}
