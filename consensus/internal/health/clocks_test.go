package health

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
)

// A new leader must not wait for the clock of the one that has just died.
func TestClocksOfNodesThatCannotBeAskedAreNotWaitedFor(t *testing.T) {
	t.Parallel()
	began := time.Now()
	before, after := began.Add(-time.Second), began.Add(time.Millisecond)
	servers := []raft.Server{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}, {ID: "n4", Suffrage: raft.Nonvoter}}
	h := &Health{Env: shared.Env{Role: &shared.Role{ServerID: "n1"}}}
	for name, tc := range map[string]struct {
		n2, n3      Report
		known, down int
	}{
		"nothing is known":                        {Report{}, Report{}, 1, 0},
		"one is known, and one is down":           {Report{clockAt: before}, Report{failed: after}, 2, 1},
		"one was known before it went down":       {Report{clockAt: before}, Report{clockAt: before, failed: after}, 3, 0},
		"one was down before, and may be back":    {Report{clockAt: before}, Report{failed: before}, 2, 0},
		"both are down, and there is no majority": {Report{failed: after}, Report{failed: after}, 1, 2},
	} {
		reports := map[raft.ServerID]Report{"n2": tc.n2, "n3": tc.n3, "n4": {failed: after}}
		if voters, known, down := h.countClocks(servers, reports, began); voters != 3 || known != tc.known || down != tc.down {
			t.Errorf("%s: %d voters, %d clocks known, %d down; want 3, %d, %d", name, voters, known, down, tc.known, tc.down)
		}
	}
}
