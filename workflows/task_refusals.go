package workflows

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// If a step's values or effects are refused permanently, the step is not retried, because each retry would repeat its
// work in vain. The run is paused if the retry policy would never return that error to the workflow's code.

// temporaryRefusals lists the message prefixes of errors with the code "invalid" that depend on the cluster's state.
// Such an error may go away later in a deploy. With released nodes, only the message identifies these errors.
var temporaryRefusals = []string{
	"event type ",                    // the event does not match a registered schema, which may change
	"attributes: workflow ",          // the workflow does not declare the search attribute yet
	"attribute ",                     // the search attribute is declared with another type
	"the commit needs feature level", // a rolling upgrade has not finished yet
	"unknown operation ",             // the leader still runs an older release
}

// isPermanentRefusal reports whether the cluster has refused effects for a permanent reason, such as an invalid name.
func isPermanentRefusal(err *event.Error) bool {
	begins := func(words string) bool { return strings.HasPrefix(err.Message, words) }
	return err.Code == event.CodeInvalid && !slices.ContainsFunc(temporaryRefusals, begins)
}

// failsAfter returns the number of attempts after which the workflow's code gets an error of this type. It
// returns 0 if the code never gets the error.
func (r *Retry) failsAfter(errorType string) int {
	switch {
	case slices.Contains(r.NonRetryable, errorType):
		return 1
	case r.Exhausted == Pause:
		return 0
	}
	return r.Attempts
}

// stopAtRefusal prevents further retries of a step if err says that a value cannot be encoded or sent. If
// the retry policy would never return the error to the workflow's code, the result pauses the run instead.
func (t *task) stopAtRefusal(err error) error {
	if _, ok := errors.AsType[lossless.Refused](err); !ok {
		return err
	}
	if t.step.options.Retry.failsAfter(asError(err).Type) == 0 {
		return refusedResult{Final(err)}
	}
	return Final(err)
}

// maxResultNesting is how deeply a step's result may nest. The cluster allows 500 levels, and the step's record is one.
const maxResultNesting = 499

// checkNesting pauses the run at a step whose result the cluster would refuse as nested too deeply.
func (t *task) checkNesting(result json.RawMessage) error {
	if len(result) <= 2*maxResultNesting || jsonvalue.Nesting(result) <= maxResultNesting {
		return nil
	}
	return refusedResult{invalid("result of step %s: arrays and objects nest %d levels deep, and the limit is %d; return a flatter value, or a string",
		t.step.name, jsonvalue.Nesting(result), maxResultNesting)}
}
