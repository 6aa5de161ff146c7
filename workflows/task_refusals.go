package workflows

import (
	"errors"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

// A refusal that no retry can pass ends a step's attempts, since each would repeat the step's work.
// It pauses the run if the code expects no failure of that step.

// passingRefusals begin the messages of code invalid that depend on the cluster's state, and so may pass
// later in a deploy. Released nodes mark them in no other way.
var passingRefusals = []string{
	"event type ",                    // a registered schema
	"attributes: workflow ",          // the attributes that a workflow declares
	"attribute ",                     // their types
	"the commit needs feature level", // a rolling upgrade
	"unknown operation ",             // an older leader
}

// cannotPass reports whether the cluster has refused effects for a fault of their own, such as a bad name.
func cannotPass(err *event.Error) bool {
	begins := func(words string) bool { return strings.HasPrefix(err.Message, words) }
	return err.Code == event.CodeInvalid && !slices.ContainsFunc(passingRefusals, begins)
}

// failsAfter returns the number of attempts after which the code gets an error of this type; 0: never.
func (r *Retry) failsAfter(errorType string) int {
	switch {
	case slices.Contains(r.NonRetryable, errorType):
		return 1
	case r.Exhausted == Pause:
		return 0
	}
	return r.Attempts
}

// stopAtRefusal returns the error of an attempt that has ended with err.
func (t *task) stopAtRefusal(err error) error {
	if _, ok := errors.AsType[lossless.Refused](err); !ok {
		return err
	}
	if t.step.options.Retry.failsAfter(asError(err).Type) == 0 {
		return refusedResult{Final(err)}
	}
	return Final(err)
}
