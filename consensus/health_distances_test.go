package consensus

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestOnlyVotersThatAnswerCountForTheDistanceOfTheQuorum(t *testing.T) {
	t.Parallel()
	h := health{shared: shared{role: &role{serverID: "self"}, distances: &distances{}}}
	servers := []raft.Server{{ID: "self"}, {ID: "near"}, {ID: "far"}, {ID: "learner", Suffrage: raft.Nonvoter}}
	at := func(trip, silence time.Duration) report {
		return report{at: time.Now().Add(-silence), trips: []time.Duration{3 * trip, trip, 2 * trip}}
	}
	for name, test := range map[string]struct {
		near report
		want time.Duration
	}{"answers": {at(2, 0), 2}, "is silent": {at(2, time.Hour), 150}, "has never answered": {report{}, 150}} {
		h.checkDistances(servers, map[raft.ServerID]report{"near": test.near, "far": at(150, 0), "learner": at(1, 0)})
		if got := h.distances.toQuorum(); got != test.want {
			t.Errorf("the near voter %s: got %v, want %v", name, got, test.want)
		}
	}
}
