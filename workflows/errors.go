package workflows

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
)

// NewError returns an error that keeps its type and details when it is recorded. details is stored as JSON, and
// may be nil. The error of a step says in its message if the encoding has lost data.
func NewError(typ, message string, details any) *Error {
	e := &Error{Type: typ, Message: message}
	if details != nil {
		data, err := json.Marshal(details)
		if err != nil {
			data, _ = json.Marshal(fmt.Sprintf("details of type %T: %v", details, err))
		} else {
			_ = lossless.Remember(data, "details of error "+typ, details, lossless.OwnType) // fails only for SameType
			logLossInWorkflow(lossless.Refusal(data))
		}
		e.Details = data
	}
	return e
}

// withLoss returns a step's error with a note if its details have lost data.
func (t *task) withLoss(e *Error) *Error {
	loss := lossRules(t.r.run.Rules).refusal(e.Details)
	if loss == nil || strings.Contains(e.Message, run.Incomplete) {
		return e
	}
	noted := *e
	noted.Message += run.Incomplete + run.Refusal(loss).Message + ")"
	return run.Bounded(&noted)
}

// logLossInWorkflow logs a loss of data, which may be nil, if the caller is workflow code. It reports whether it has done
// so. Such code must not be told of the loss, because a replay must behave as the original execution did.
func logLossInWorkflow(loss error) bool {
	if loss == nil || !onCoroutine() {
		return false
	}
	warnings.Process().Warn(warnings.LossyValue, lossless.Message, "loss", loss.Error())
	return true
}

// Final returns an error like err that prevents further retries.
func Final(err error) error { return run.Final(err) }

// timedOut returns the error for the named timeout. It takes the error of the last attempt, which may be nil.
func timedOut(which string, last *Error) *Error {
	details := struct {
		Timeout string `json:"timeout"`
		Last    *Error `json:"last,omitempty"`
	}{which, last}
	return NewError(ErrorTimeout, which, details)
}
