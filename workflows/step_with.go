package workflows

import (
	"reflect"

	"github.com/edri-io/edri/internal/base/warnings"
)

// With returns the same step with other options. They replace all of the step's options, so repeat the retry policy
// and the queue to keep them. With logs a warning if it drops either. To drop them on purpose, call
// With(StepOptions{}) first.
func (s Step[In, Out]) With(options StepOptions) Step[In, Out] {
	spec := *s.spec
	if !isZero(options) {
		if isZero(options.Retry) && !isZero(spec.options.Retry) {
			warnOfDropped(spec.name, "Retry")
		}
		if options.Queue == nil && spec.options.Queue != nil {
			warnOfDropped(spec.name, "Queue")
		}
	}
	spec.options = options
	return Step[In, Out]{&spec}
}

// WithKey returns the same step with another key for the per-key limits of its queue.
func (s Step[In, Out]) WithKey(key string) Step[In, Out] {
	options := s.spec.options
	options.Key = key
	return s.With(options)
}

func warnOfDropped(step, option string) {
	warnings.Process().Once(step, option).Warn(warnings.DroppedStepOption,
		"Step.With replaces all options, and drops one that the step declares; repeat the option to keep it", "step", step, "option", option)
}

func isZero(v any) bool { return reflect.ValueOf(v).IsZero() }
