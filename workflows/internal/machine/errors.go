package machine

import (
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// NewError implements workflows.NewError.
func NewError(typ, message string, details any) *run.Error {
	e := &run.Error{Type: typ, Message: message}
	if details != nil {
		data, err := json.Marshal(details)
		if err != nil {
			data, _ = json.Marshal(fmt.Sprintf("details of type %T: %v", details, err))
		} else {
			_ = lossless.Remember(data, "details of error "+typ, details, lossless.OwnType) // fails only for SameType
			LogLossInWorkflow(lossless.Refusal(data))
		}
		e.Details = data
	}
	return e
}

// LogLossInWorkflow logs a loss of data, which may be nil, if the caller is workflow code. It reports whether it has done
// so. Such code must not be told of the loss, because a replay must behave as the original execution did.
func LogLossInWorkflow(loss error) bool {
	if loss == nil || !onCoroutine() {
		return false
	}
	warnings.Process().Warn(warnings.LossyValue, lossless.Message, "loss", loss.Error())
	return true
}

// NewTimeout returns the error for the named timeout. It takes the error of the last attempt, which may be nil.
func NewTimeout(which string, last *run.Error) *run.Error {
	details := struct {
		Timeout string     `json:"timeout"`
		Last    *run.Error `json:"last,omitempty"`
	}{which, last}
	return NewError(run.ErrorTimeout, which, details)
}

// childError returns a child's error as the parent's code gets it.
func (m *Machine) childError(err error) error {
	e, _ := err.(*run.Error)
	if e == nil || len(e.Wrapped) == 0 || m.rules.version() >= replayrules.Defaults07 {
		return err
	}
	return run.ChildError(e, m)
}

// ShowsMatch reports whether the caller may see a match of errors that a change has added. A replay must take the
// branch that the run took before.
func (m *Machine) ShowsMatch(change string) bool {
	if m.co.closing.Load() || !onCoroutine() || m.enter().readOnly {
		return true
	}
	return m.recorder.adopts(change)
}
