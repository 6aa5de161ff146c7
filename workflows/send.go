package workflows

import (
	"time"

	"github.com/edri-io/edri/workflows/internal/machine"
)

// SignalRun sends a signal to the latest run with the ID, exactly once, and waits until it is committed. An
// error is an *Error, of type ErrorNotFound if there is no such run, and "edri.run_ended" if it has ended.
func SignalRun(ctx Context, run, name string, in any) error {
	_, err := machine.AwaitSent(ctx, machine.SendSignal(ctx, run, name, in))
	return err
}

// Spawn starts a run from a workflow's code, as SpawnNamed does.
func (f *Function[In, Out]) Spawn(ctx Context, in In, options ...StartOptions) (RunID, error) {
	return SpawnNamed(ctx, f.def.Name, in, append(options, StartOptions{})[0])
}

// SpawnNamed starts a run, exactly once, and waits until its start is committed. Unlike a child, the run is
// independent: nothing that happens to either run reaches the other. It inherits only the correlation, the
// priority and Options.Inherit. With ConflictUse and a Signal, a run that is under way gets the signal. An error is an *Error.
func SpawnNamed(ctx Context, workflow string, in any, options StartOptions) (RunID, error) {
	number, err := machine.AwaitSent(ctx, machine.SendStart(ctx, workflow, in, &options))
	return RunID{ID: options.ID, Number: number}, err
}

// EmitAt makes the cluster append an event at the given time, exactly once, even if the run has ended by then. It
// waits until the cluster has accepted the event. data is as in managers.Effects.Emit. An error is an *Error.
func EmitAt(ctx Context, at time.Time, stream, typ string, data any) error {
	_, err := machine.AwaitSent(ctx, machine.SendLater(ctx, at, stream, typ, data))
	return err
}
