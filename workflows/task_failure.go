package workflows

import (
	"context"
	"encoding/json"
	"errors"
)

// failure returns the error to record for a failed attempt. It returns nil if the attempt does not count, because
// the worker has interrupted it.
func (t *task) failure(err error) *Error {
	var which timeoutError
	switch cause := context.Cause(t.ctx); {
	case errors.As(err, &which):
		return t.timedOut(string(which))
	case errors.Is(cause, errStepCanceled) && (errors.Is(err, errStepCanceled) || errors.Is(err, context.Canceled)):
		return canceled("the step was canceled")
	case cause != nil && !errors.Is(cause, errStepCanceled):
		return nil
	}
	return toError(err)
}

func (t *task) timedOut(which string) *Error {
	said := t.lastDetails()
	if said == nil {
		return timedOut(which, nil)
	}
	details := struct {
		Timeout   string          `json:"timeout"`
		Heartbeat json.RawMessage `json:"heartbeat"`
	}{which, said}
	return NewError(ErrorTimeout, which, details)
}
