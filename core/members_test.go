package core_test

import (
	"testing"

	"github.com/edri-io/edri/core"
)

func TestChangesOfTheMembersAreOneAtATime(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	do := func(commit []byte) string { return brief(h.decode(h.raw(commit)[0].Result)) }
	join := core.Change{Kind: core.ChangeJoin, New: "n2.b", Address: "two:1"}
	for i, step := range []struct {
		commit []byte
		want   string
	}{
		{core.BeginChangeCommit(join, 0), "0: ok"},
		{core.BeginChangeCommit(join, 0), "0: ok"}, // the same again
		{core.BeginChangeCommit(core.Change{Kind: core.ChangeRemove, Old: "n1.a"}, 0), "error unavailable"},
		{core.ExpectCommit("n1", "n1.a", 0), "0: ok"},
		{core.ExpectCommit("n7", "n1.a", 0), "0: ok"},
		{core.ExpectCommit("", "n1.a", 0), "error invalid"},
		{core.EndChangeCommit(99, "", "", 0), "0: ok"}, // another, long ended
	} {
		if got := do(step.commit); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
	h.reopen(true)
	pending := func() *core.Change {
		v := h.core.View()
		defer v.Close()
		c, err := v.PendingChange()
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	got := pending()
	if got == nil || got.Number == 0 || got.New != "n2.b" || got.Address != "two:1" || got.Began == 0 {
		t.Fatalf("pending is %+v", got)
	}
	do(core.EndChangeCommit(got.Number, "n1.a", "", 0))
	if again := pending(); again != nil {
		t.Fatalf("pending is %+v after its end", again)
	}
	v := h.core.View()
	members, err := v.Members()
	expected, err2 := v.Expectations()
	v.Close()
	if err != nil || err2 != nil || len(expected) != 0 || len(members) != 2 || !members[0].Removed || members[1].RaftAddress != "two:1" {
		t.Errorf("members %+v, expected %v, errors %v, %v", members, expected, err, err2)
	}
	if got := do(core.AdvertiseCommit("n1.a", "http://back", "back:1", 0)); got != "error denied" {
		t.Errorf("what was removed advertises itself: got %q", got)
	}
	if got := do(core.BeginChangeCommit(core.Change{Kind: core.ChangeJoin, New: "n1.a"}, 0)); got != "error denied" {
		t.Errorf("what was removed joins: got %q", got)
	}
}
