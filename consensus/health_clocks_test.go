package consensus

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A new leader must not wait for the clock of the one that has just died.
func TestClocksOfNodesThatCannotBeAskedAreNotWaitedFor(t *testing.T) {
	t.Parallel()
	began := time.Now()
	before, after := began.Add(-time.Second), began.Add(time.Millisecond)
	servers := []raft.Server{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}, {ID: "n4", Suffrage: raft.Nonvoter}}
	h := &health{shared: shared{role: &role{serverID: "n1"}}}
	for name, tc := range map[string]struct {
		n2, n3      report
		known, down int
	}{
		"nothing is known":                        {report{}, report{}, 1, 0},
		"one is known, and one is down":           {report{clockAt: before}, report{failed: after}, 2, 1},
		"one was known before it went down":       {report{clockAt: before}, report{clockAt: before, failed: after}, 3, 0},
		"one was down before, and may be back":    {report{clockAt: before}, report{failed: before}, 2, 0},
		"both are down, and there is no majority": {report{failed: after}, report{failed: after}, 1, 2},
	} {
		reports := map[raft.ServerID]report{"n2": tc.n2, "n3": tc.n3, "n4": {failed: after}}
		if voters, known, down := h.countClocks(servers, reports, began); voters != 3 || known != tc.known || down != tc.down {
			t.Errorf("%s: %d voters, %d clocks known, %d down; want 3, %d, %d", name, voters, known, down, tc.known, tc.down)
		}
	}
}
