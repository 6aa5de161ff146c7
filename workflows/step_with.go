package workflows

import (
	"cmp"
	"reflect"
)

// changeWith names the change of behaviour (see Version) by which Step.With keeps the retry policy and the queue.
const changeWith = "edri.with"

// With returns the same step with other options. The step keeps its retry policy unless options has a Retry. It keeps
// its queue and key unless options names others. All other fields, such as the timeouts, are replaced even by zero.
//
// With(StepOptions{}) removes all options, including the retry policy and the queue.
func (s Step[In, Out]) With(options StepOptions) Step[In, Out] {
	spec, declared := *s.spec, s.spec.options
	spec.options, spec.replaced = options, nil
	if isZero(options) {
		return Step[In, Out]{&spec}
	}
	if isZero(options.Retry) && !isZero(declared.Retry) {
		spec.options.Retry = declared.Retry
		spec.replaced = &options
	}
	if options.Queue == nil && declared.Queue != nil {
		spec.options.Queue = declared.Queue
		spec.options.Key = cmp.Or(options.Key, declared.Key)
		spec.replaced = &options
	}
	return Step[In, Out]{&spec}
}

// WithKey returns the same step with another key for the per-key limits of its queue.
func (s Step[In, Out]) WithKey(key string) Step[In, Out] {
	spec := *s.spec
	spec.options.Key = key
	if spec.replaced != nil {
		replaced := *spec.replaced
		replaced.Key = key
		spec.replaced = &replaced
	}
	return Step[In, Out]{&spec}
}

// chooseOptions returns the step with the options that fit the run's history.
func (m *machine) chooseOptions(spec *stepSpec) *stepSpec {
	m.takeMark(changeWith) // a deploy may have removed the call of With
	if spec.replaced == nil || m.adopts(changeWith) {
		return spec
	}
	older := *spec
	older.options = *spec.replaced
	return &older
}

func isZero(v any) bool { return reflect.ValueOf(v).IsZero() }
