package health

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
)

func TestOnlyVotersThatAnswerCountForTheDistanceOfTheQuorum(t *testing.T) {
	t.Parallel()
	h := Health{Env: shared.Env{Role: &shared.Role{ServerID: "self"}, Distances: &shared.Distances{}}}
	servers := []raft.Server{{ID: "self"}, {ID: "near"}, {ID: "far"}, {ID: "learner", Suffrage: raft.Nonvoter}}
	at := func(trip, silence time.Duration) Report {
		return Report{at: time.Now().Add(-silence), trips: []time.Duration{3 * trip, trip, 2 * trip}}
	}
	for name, test := range map[string]struct {
		near Report
		want time.Duration
	}{"answers": {at(2, 0), 2}, "is silent": {at(2, time.Hour), 150}, "has never answered": {Report{}, 150}} {
		h.checkDistances(servers, map[raft.ServerID]Report{"near": test.near, "far": at(150, 0), "learner": at(1, 0)})
		if got := h.Distances.ToQuorum(); got != test.want {
			t.Errorf("the near voter %s: got %v, want %v", name, got, test.want)
		}
	}
}
