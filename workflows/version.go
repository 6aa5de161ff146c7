package workflows

import "github.com/edri-io/edri/workflows/internal/machine"

// Version lets you change a workflow's code while runs are in progress. It returns the number of the branch
// that this run takes at the named change:
//
//   - highest, if the run reaches this point for the first time
//   - the recorded version, in a replay
//   - lowest, if the run passed this point before the code had this call. A run whose next step is
//     under way has passed it.
//
// The workflow's code must keep a branch for each version in the range [lowest, highest]:
//
//	if workflows.Version(ctx, "check address", 0, 1) >= 1 {
//		… // only runs that have not passed here
//	}
//
// The result for one change is the same for the whole run.
func Version(ctx Context, change string, lowest, highest int) int {
	return machine.Version(ctx, change, lowest, highest)
}
