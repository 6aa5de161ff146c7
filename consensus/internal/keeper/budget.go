package keeper

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/archive"
)

const (
	defaultBudget = 1 << 30
	// minCost is the least that a file takes from the budget, since each request has a price too.
	minCost = 16 << 10
)

// reread is the progress of a cycle that reads all old files again, in the order of the list. A cycle may
// take many rounds.
type reread struct {
	// Credit is how many bytes may still be read. A large file makes it negative, and later rounds pay for that.
	Credit int64 `json:"credit,omitempty"`
	// Index is the cluster's index when the cycle began. Later files wait for the next cycle, so each cycle ends.
	Index uint64 `json:"index,omitempty"`
	// The files are read up to After, in the epoch with this number in State.epochs.
	Epoch int    `json:"epoch,omitempty"`
	After string `json:"after,omitempty"`
}

// grant adds one round's part of the daily budget. If the last round had credit left, it has ended the cycle.
func (r *reread) grant(budget int64, state *State) {
	if r.Credit > 0 || r.Index == 0 {
		*r = reread{Index: state.Index}
	}
	r.Credit += int64(float64(cmp.Or(budget, defaultBudget)) * state.roundInterval().Seconds() / day.Seconds())
}

func (r *reread) wants(state *State, epoch int, file archive.File) bool {
	inCycle := file.Epoch != state.Epoch || file.Index <= r.Index
	return r.Credit > 0 && inCycle && (epoch > r.Epoch || epoch == r.Epoch && file.String() > r.After)
}

func (r *reread) spend(epoch int, file archive.File) {
	r.Credit -= max(file.Size, minCost)
	r.Epoch, r.After = epoch, file.String()
}
