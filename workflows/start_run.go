package workflows

import (
	"cmp"
	"context"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// StartOptions say how a run is started. The zero StartOptions are the defaults.
type StartOptions = machine.StartOptions

// RunOf refers to a run whose result has the type Out.
type RunOf[Out any] struct {
	client Client
	run    RunID
}

// Start starts a run, with the workflow's current version for new runs. It needs no worker: Start registers
// an unknown workflow, and the run waits for a worker. The returned RunOf has the ID even if Start fails.
// After the error outcome_unknown, the run may exist.
func (f *Function[In, Out]) Start(ctx context.Context, c Client, in In, options ...StartOptions) (RunOf[Out], error) {
	var with StartOptions
	if len(options) > 0 {
		with = options[0]
	}
	s, err := machine.NewStart(f.def.Name, in, with)
	err = cmp.Or(f.def.Err, err)
	if err == nil {
		err = checkOutside("input of workflow "+f.def.Name, in, lossless.ReaderOf[In]())
	}
	if err != nil {
		return RunOf[Out]{c, RunID{ID: with.ID}}, err
	}
	run, _, err := c.StartRun(ctx, s)
	if event.CodeOf(err) == event.CodeNotFound {
		// Define the workflow only if it is unknown. Otherwise this definition could move new runs to a version
		// that no worker has.
		err = c.Define(ctx, f.def.ForCluster())
		if err != nil && event.CodeOf(err) != event.CodeExists { // CodeExists means that a newer version is defined
			return RunOf[Out]{c, run}, fmt.Errorf("define workflow %s: %w", f.def.Name, err)
		}
		run, _, err = c.StartRun(ctx, s)
	}
	return RunOf[Out]{c, run}, err
}

// Attach returns a RunOf for the latest run with the ID. It does not contact the cluster.
func (f *Function[In, Out]) Attach(c Client, id string) RunOf[Out] {
	return RunOf[Out]{c, RunID{ID: id}}
}

// ID returns the run's ID. Signals, queries and updates use it to find the run, or the run that
// continues it.
func (r RunOf[Out]) ID() string { return r.run.ID }

// RunID returns the ID with the run's number, which is 0 after Attach. The methods of package client accept a RunID.
func (r RunOf[Out]) RunID() RunID { return r.run }

// Result waits until the run and all runs that continue it have ended, and returns the result. If
// the run did not complete, the error is an *Error. Any other error means that the call failed, or
// that the result cannot be decoded as an Out.
func (r RunOf[Out]) Result(ctx context.Context) (Out, error) {
	var none Out
	o, err := r.client.WaitRun(ctx, r.run)
	if err != nil {
		return none, err
	}
	if o.Status != Completed {
		return none, machine.EndError("run", o.Status, o.Err)
	}
	return decodeOutside[Out]("result of run "+r.run.ID, o.Result)
}

// decodeOutside decodes an answer of a run for a caller that is not workflow code.
func decodeOutside[T any](what string, data []byte) (T, error) {
	var v, none T
	if err := jsonvalue.Decode(data, &v); err != nil {
		return none, machine.Outside(jsonvalue.Undecodable(what, err))
	}
	return v, nil
}

// checkOutside checks whether encoding v loses data, for callers outside of a run. v must already have been
// encoded without an error.
func checkOutside(what string, v any, reader lossless.Reader) error {
	return refuseOutside(what, lossless.Check(v, reader))
}

// refuseOutside converts a loss, which may be nil, to the error for a caller outside of a run.
func refuseOutside(what string, err error) error {
	if err != nil {
		return lossless.Refused{Err: machine.Outside(run.Invalid("%s: %v", what, err))}
	}
	return nil
}
