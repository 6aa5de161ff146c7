package core_test

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
)

func TestADuplicateCanFailItsCommit(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.rise()
	unique := func(id string) *edriv1.Op {
		op := add("a", id)
		op.GetAppend().FailIfDuplicate = true
		return op
	}
	first := in(h.openSession(), 1, unique("1"))
	for _, step := range []struct {
		name   string
		commit *edriv1.Commit
		want   string
	}{
		{"a new event", first, "1: 1@1"},
		{"a duplicate", alone(add("b", "2"), unique("1")), "error check_failed; 1 exists"},
		{"the failed commit has left nothing", alone(checking("b", 0)), "1: ok"},
		{"a session's repeat keeps its result", first, "1: 1@1"},
		{"a duplicate without the option", alone(add("b", "2"), add("a", "1")), "2: 2@1 dup 1"},
		{"twice in one commit", alone(unique("3"), unique("3")), "3: 3@2 dup 3"},
	} {
		if got := brief(h.one(step.commit)); got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}
