package keeper

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/archive"
)

const (
	defaultBudget = 1 << 30
	// minCost is the minimum number of bytes that reading a file takes from the budget, because each request costs
	// money too.
	minCost = 16 << 10
)

// reread is the progress of a cycle that verifies all old files again, in the order of their names. A cycle may take
// many daily rounds.
type reread struct {
	// Credit is how many bytes may still be read. A large file makes it negative, and later rounds pay for that.
	Credit int64 `json:"credit,omitempty"`
	// Index is the cluster's index when the cycle began. Later files wait for the next cycle, so each cycle ends.
	Index uint64 `json:"index,omitempty"`
	// Epoch and After say where the cycle continues. Epoch is an index into State.epochs, and After is the last file
	// read.
	Epoch int    `json:"epoch,omitempty"`
	After string `json:"after,omitempty"`
}

// grant adds one round's share of the daily budget to the credit. Leftover credit means that the last round finished
// the cycle, so a new cycle begins.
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
