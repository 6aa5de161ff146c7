package workflows

import "github.com/edri-io/edri/workflows/internal/machine"

// ContinueAsNew returns a special error for the workflow's function to return. It ends the run and starts a new one
// with the same ID and the given input, which keeps histories short. The new run gets the memo, the attributes, all
// unreceived signals, and the updates whose handlers have not begun (see DrainUpdates). The value must have the
// workflow's input type. An input of up to 956 KiB always fits.
//
// The registered compensations are dropped. To undo earlier work, the new run must call Compensate again. If you join
// the special error with other errors, the run is paused.
func ContinueAsNew(in any) error { return machine.ContinueAsNew(in) }

// ContinueAsVersion is ContinueAsNew with another version of the workflow's code. The value must have that
// version's input type.
func ContinueAsVersion(version uint32, in any) error { return machine.ContinueAsVersion(version, in) }

// Compensate registers a function that is called if the workflow's function returns an error. Use it to reverse a
// step. Register it before the step, and make it work also if the step had no effect. Compensations run in reverse
// order, each with a context that is not canceled. If one fails, the others still run, and the run's error reports the
// failure. ContinueAsNew drops the compensations.
func Compensate(ctx Context, undo func(Context) error) { machine.Compensate(ctx, undo) }
