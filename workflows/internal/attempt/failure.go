package attempt

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/jsonwalk"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// failure returns the error to record for a failed attempt. It returns nil if the attempt does not count, because
// the worker has interrupted it.
func (a *attempt) failure(err error) *run.Error {
	var which run.TimeoutError
	switch cause := context.Cause(a.ctx); {
	case errors.As(err, &which):
		return a.timedOut(string(which))
	case errors.Is(cause, errStepCanceled) && (errors.Is(err, errStepCanceled) || errors.Is(err, context.Canceled)):
		if !a.called.Load() && !a.attached && a.After == 0 {
			return run.Cancellation(machine.NotUnderWay)
		}
		return run.Cancellation("the step was canceled")
	case cause != nil && !errors.Is(cause, errStepCanceled):
		return nil
	}
	e := a.withLoss(run.ToRecorded(err))
	if v, ok := errors.AsType[verdict](err); ok {
		e = withVerdict(e, v)
	}
	listed := a.Call.Options.Retry.NonRetryable
	if !slices.Contains(listed, e.Type) && hasListedType(err, listed) {
		return run.ToError(run.Final(e))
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
func withVerdict(e *run.Error, v verdict) *run.Error {
	made, s := *e, v.Settlement()
	if made.Type == run.GoTypeName(v) {
		made.Type = run.TypeName(v.Unwrap())
	}
	made.Final = made.Final || s.Verb == managers.Park
	run.NotesOf(&made).RetryIn = s.Delay
	return run.Bounded(&made)
}

// levelOf returns the log level of a failed attempt. An error that the step has declared as final, such as a declined
// card, is an outcome for the workflow's code, and no warning.
func (a *attempt) levelOf(e *run.Error) slog.Level {
	final := e.Final || slices.Contains(a.Call.Options.Retry.NonRetryable, e.Type)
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
	name := run.GoTypeName(err)
	if strings.HasPrefix(name, "errors.") || strings.HasPrefix(name, "fmt.") || name == "managers.verdict" {
		return slices.ContainsFunc(run.Unwrap(err), func(inner error) bool { return hasListedType(inner, types) })
	}
	return slices.Contains(types, run.AsError(err).Type)
}

func (a *attempt) timedOut(which string) *run.Error {
	said := a.lastDetails()
	if said == nil {
		return machine.NewTimeout(which, nil)
	}
	details := struct {
		Timeout   string          `json:"timeout"`
		Heartbeat json.RawMessage `json:"heartbeat"`
	}{which, said}
	return machine.NewError(run.ErrorTimeout, which, details)
}

// stopAtRefusal prevents further retries of a step if err says that a value cannot be encoded or sent. If
// the retry policy would never return the error to the workflow's code, the result pauses the run instead.
func (a *attempt) stopAtRefusal(err error) error {
	if _, ok := errors.AsType[lossless.Refused](err); !ok {
		return err
	}
	if machine.FailsAfter(&a.Call.Options.Retry, run.AsError(err).Type) == 0 {
		return run.RefusedResult{Err: run.Final(err)}
	}
	return run.Final(err)
}

// maxResultNesting is how deeply a step's result may nest. The cluster allows 500 levels, and the step's record is one.
const maxResultNesting = 499

// checkNesting pauses the run at a step whose result the cluster would refuse as nested too deeply.
func (a *attempt) checkNesting(result json.RawMessage) error {
	if len(result) <= 2*maxResultNesting || jsonwalk.Depth(result) <= maxResultNesting {
		return nil
	}
	return run.RefusedResult{Err: run.Invalid("result of step %s: arrays and objects nest %d levels deep, and the limit is %d; return a flatter value, or a string",
		a.Call.Name, jsonwalk.Depth(result), maxResultNesting)}
}

// warnIfShutDown is called when a step returns a result. If a shutdown has interrupted the step, the result may cover
// only a part of the work. It still counts, because another attempt would repeat the work of a step that has finished.
func (a *attempt) warnIfShutDown() {
	if errors.Is(context.Cause(a.ctx), ErrShutdown) {
		a.worker.Log.Warn(warnings.StepResultAfterShutdown, "a step has returned a result after the worker's shutdown interrupted it, so it counts as complete; "+
			"a step that stops early must fail with the cancellation error", "run", a.run.ID, "step", a.Call.Name)
	}
}
