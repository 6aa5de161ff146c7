package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/managers"
)

// failure returns the error to record for a failed attempt. It returns nil if the attempt does not count, because
// the worker has interrupted it.
func (t *task) failure(err error) *Error {
	var which timeoutError
	switch cause := context.Cause(t.ctx); {
	case errors.As(err, &which):
		return t.timedOut(string(which))
	case errors.Is(cause, errStepCanceled) && (errors.Is(err, errStepCanceled) || errors.Is(err, context.Canceled)):
		if !t.called.Load() && !t.attached && t.after == 0 {
			return canceled(notUnderWay)
		}
		return canceled("the step was canceled")
	case cause != nil && !errors.Is(cause, errStepCanceled):
		return nil
	}
	e := toRecorded(err).withLoss(defaults.Of(t.ctx))
	if v, ok := errors.AsType[verdict](err); ok && defaults.Of(t.ctx) >= defaults.V07 {
		e = e.withVerdict(v)
	}
	listed := t.step.options.Retry.NonRetryable
	if !slices.Contains(listed, e.Type) && hasListedType(err, listed) {
		return toError(Final(e))
	}
	return e
}

// verdict is an error from managers.Reject or managers.RetryAfter.
type verdict interface {
	error
	Unwrap() error
	Settlement() managers.Settlement
}

// withVerdict returns a step's error, changed to end the step's attempts or to set the wait before the next attempt.
func (e *Error) withVerdict(v verdict) *Error {
	made, s := *e, v.Settlement()
	if made.Type == goTypeName(v) {
		made.Type = typeName(v.Unwrap())
	}
	made.Final = made.Final || s.Verb == managers.Park
	made.retryIn = s.Delay
	return made.bounded()
}

// levelOf returns the log level of a failed attempt. An error that the step has declared as final, such as a declined
// card, is an outcome for the workflow's code, and no warning.
func (t *task) levelOf(e *Error) slog.Level {
	final := e.Final || slices.Contains(t.step.options.Retry.NonRetryable, e.Type)
	if final && !strings.HasPrefix(e.Type, "edri.") {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// hasListedType reports whether err has one of the types. It looks inside the generic wrappers, such as errors.Join.
func hasListedType(err error, types []string) bool {
	if err == nil {
		return false
	}
	name := goTypeName(err)
	if strings.HasPrefix(name, "errors.") || strings.HasPrefix(name, "fmt.") || name == "managers.verdict" {
		return slices.ContainsFunc(wrapped(err), func(inner error) bool { return hasListedType(inner, types) })
	}
	return slices.Contains(types, asError(err).Type)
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
