package workflows

import (
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
)

// NewError implements workflows.NewError.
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

// logLossInWorkflow logs a loss of data, which may be nil, if the caller is workflow code. It reports whether it has done
// so. Such code must not be told of the loss, because a replay must behave as the original execution did.
func logLossInWorkflow(loss error) bool {
	if loss == nil || !onCoroutine() {
		return false
	}
	warnings.Process().Warn(warnings.LossyValue, lossless.Message, "loss", loss.Error())
	return true
}

// timedOut returns the error for the named timeout. It takes the error of the last attempt, which may be nil.
func timedOut(which string, last *Error) *Error {
	details := struct {
		Timeout string `json:"timeout"`
		Last    *Error `json:"last,omitempty"`
	}{which, last}
	return NewError(ErrorTimeout, which, details)
}
