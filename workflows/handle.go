package workflows

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
)

// StartOptions say how a run is started. The zero StartOptions are the defaults.
type StartOptions struct {
	// ID names the run. By default, a new ID is generated. If you set ID and ReuseNever, you can safely repeat a start
	// that got no answer. The error code "exists" then means that the run was started before.
	ID    string
	Reuse ReusePolicy // whether the ID of an ended run may be used again
	// Conflict says what happens if a run with this ID is in progress.
	Conflict ConflictPolicy
	// Delay is how long the run waits before its code is called.
	Delay time.Duration
	// Timeout is how long the run may take before it fails, not counting Delay; 0: no limit.
	Timeout    time.Duration
	Attributes map[string]any // searchable values, which the workflow must declare
	Memo       any            // encoded as JSON; at most 32 KiB
	// Correlation is the correlation id in each event of the run and of its effects. The default is the run's ID.
	Correlation string
	// Signal is the first signal of the new run. If the start uses an existing run, that run gets it.
	// SignalOf.Message makes a Signal.
	Signal *Signal
	// Priority applies when the run, its steps or its children wait in a queue. It is 1 (highest) to 5, and 0 means 3.
	Priority int
	// Cause says why the run starts, and decides its effect ids; see Start.Cause. By default, the cause of
	// a spawned run is the call that spawns it.
	Cause string
	// PassSignal gives Signal to the next run even if the existing run is canceled or times out. See Start.PassSignal.
	PassSignal bool
}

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
	s, err := f.def.start(in, with)
	if err == nil {
		err = checkOutside("input of workflow "+f.def.name, in, lossless.ReaderOf[In]())
	}
	if err != nil {
		return RunOf[Out]{c, RunID{ID: with.ID}}, err
	}
	run, _, err := c.StartRun(ctx, s)
	if event.CodeOf(err) == event.CodeNotFound {
		// Define the workflow only if it is unknown. Otherwise this definition could move new runs to a version
		// that no worker has.
		err = c.Define(ctx, f.def.forCluster())
		if err != nil && event.CodeOf(err) != event.CodeExists { // CodeExists means that a newer version is defined
			return RunOf[Out]{c, run}, fmt.Errorf("define workflow %s: %w", f.def.name, err)
		}
		run, _, err = c.StartRun(ctx, s)
	}
	return RunOf[Out]{c, run}, err
}

// start builds the Start for a run that is not a child.
func (d *definition) start(in any, with StartOptions) (Start, error) {
	s := Start{
		ID: with.ID, Type: d.name, Reuse: with.Reuse, Conflict: with.Conflict, Delay: with.Delay, Timeout: with.Timeout,
		Attributes: with.Attributes, Correlation: with.Correlation, Signal: with.Signal, Priority: with.Priority, Cause: with.Cause,
		PassSignal: with.PassSignal,
	}
	err := d.err
	if err == nil {
		s.Input, err = encodeOutside("input of workflow "+d.name, in)
	}
	if err == nil && with.Memo != nil {
		s.Memo, err = encodeOutside("memo of workflow "+d.name, with.Memo)
	}
	return s, err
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
		return none, endError("run", o.Status, o.Err)
	}
	return decodeOutside[Out]("result of run "+r.run.ID, o.Result)
}

// encodeOutside encodes a value as JSON for a caller that is not workflow code, such as a client that starts a run.
func encodeOutside(what string, v any) ([]byte, error) {
	data, err := run.Encode(what, v)
	if err != nil {
		return nil, lossless.Refused{Err: outside(err)}
	}
	return data, nil
}

// decodeOutside decodes an answer of a run for a caller that is not workflow code.
func decodeOutside[T any](what string, data []byte) (T, error) {
	var v, none T
	if err := decode(data, &v); err != nil {
		return none, outside(undecodable(what, err))
	}
	return v, nil
}

// outside converts an *Error to an event.Error with the matching code. A caller outside of a run would mistake an
// *Error for a failure of the run.
func outside(err error) error {
	e := (*Error)(nil)
	if !errors.As(err, &e) {
		return err
	}
	return event.Errorf(event.Code(strings.TrimPrefix(e.Type, "edri.")), "%s", e.Message)
}
