package workflows

import (
	"context"
	"encoding/json"
	"reflect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows/internal/attempt"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Step is a Go function that a workflow calls to do its work. Unlike workflow code, it may do
// anything, and its result is recorded.
//
// It runs at least once: if a worker is lost before the result was committed, it runs again. Use EffectID to
// deduplicate its effects outside the cluster.
//
// With one attempt (Retry.Attempts 1) it runs at most once. Its start is committed before it runs. If the worker is
// lost then, it fails with ErrorUnknown. A worker that stops gracefully either runs the step or leaves it to the
// next worker.
type Step[In, Out any] struct{ spec *machine.Step }

// StepOptions are a step's policies. A timeout of 0 means no limit.
type StepOptions = machine.StepOptions

// NewStep returns a step that runs f. The name identifies the step in histories.
func NewStep[In, Out any](name string, f func(context.Context, In) (Out, error), options ...StepOptions) Step[In, Out] {
	s := &machine.Step{Name: name}
	if len(options) > 0 {
		s.Options = options[0]
	}
	s.Err = event.CheckName("step", name)
	if f == nil {
		s.Err = event.Errorf(event.CodeInvalid, "step %s: has no function", name)
	}
	s.Func = func(ctx context.Context, input json.RawMessage) (json.RawMessage, error) {
		var in In
		if err := jsonvalue.Decode(input, &in); err != nil {
			return nil, jsonvalue.Undecodable("input of step "+name, err)
		}
		out, err := f(ctx, in)
		if err != nil {
			return nil, err
		}
		return attempt.EncodeResult(ctx, "result of step "+name, out, lossless.ReaderOf[Out]())
	}
	s.Check = func(result json.RawMessage) error {
		var out Out
		if err := jsonvalue.Decode(result, &out); err != nil {
			return jsonvalue.Undecodable("result of step "+name, err)
		}
		return nil
	}
	return Step[In, Out]{s}
}

// Do runs the step and waits for its result. An error is an *Error.
func (s Step[In, Out]) Do(ctx Context, in In) (Out, error) {
	return machine.Wait[Out](ctx, machine.StartStep(ctx, s.spec, in, lossless.ReaderOf[In]()))
}

// Start starts the step without waiting for it. If ctx is canceled, the context of the step's function is
// canceled too. The result is still whatever the function returns. After a timeout of WithHardTimeout, the
// function has one second to return. Then the step fails as canceled, and may still take effect.
func (s Step[In, Out]) Start(ctx Context, in In) *Future[Out] {
	return &Future[Out]{machine.StartStep(ctx, s.spec, in, lossless.ReaderOf[In]())}
}

// With returns the same step with other options. It keeps each option that is zero in options, also within Retry. To
// remove options, call With(StepOptions{}) first, which removes them all.
func (s Step[In, Out]) With(options StepOptions) Step[In, Out] {
	spec := *s.spec
	spec.NamedRetry = new(options.Retry)
	if !reflect.ValueOf(options).IsZero() {
		keepUnset(reflect.ValueOf(&options).Elem(), reflect.ValueOf(s.spec.Options))
	}
	spec.Options = options
	return Step[In, Out]{&spec}
}

// WithKey returns the same step with another key for the per-key limits of its queue.
func (s Step[In, Out]) WithKey(key string) Step[In, Out] {
	spec := *s.spec
	spec.Options.Key = key
	return Step[In, Out]{&spec}
}

// keepUnset gives the zero fields of a struct the values that they have in old.
func keepUnset(given, old reflect.Value) {
	for i := range given.NumField() {
		switch field := given.Field(i); {
		case field.Kind() == reflect.Struct:
			keepUnset(field, old.Field(i))
		case field.IsZero():
			field.Set(old.Field(i))
		}
	}
}
