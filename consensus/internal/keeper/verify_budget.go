package keeper

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/archive"
)

const (
	defaultBudget = 1 << 30
	// Each file that is read counts as at least minCost bytes of the daily read budget (Archive.Budget), because object
	// stores also charge for each request.
	minCost = 16 << 10
)

// reread is the progress of a cycle that verifies all old files again, in the order of their names. A cycle may take
// many days.
type reread struct {
	// Credit is how many bytes may still be read. A large file makes it negative, and later checks then read less.
	Credit int64 `json:"credit,omitempty"`
	// Index is the cluster's Raft index when this cycle of checks began. Newer files wait for the next cycle, so that
	// this cycle can finish.
	Index uint64 `json:"index,omitempty"`
	// Epoch and After say where the checks continue. Epoch is an index into State.epochs. The field After names the
	// last file that was read.
	Epoch int    `json:"epoch,omitempty"`
	After string `json:"after,omitempty"`
}

// grant increases the number of bytes that may be read to verify old files. Each periodic check of the archive gets its
// share of the daily budget.
//
// If the previous check did not use up its share, it must have reached the last file. In that case, reading starts
// again at the first file.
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
