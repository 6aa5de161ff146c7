package workflows

import (
	"errors"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/managers"
)

// stopAtRefusal returns the error of an attempt that has ended with err. A refusal that no retry can pass
// ends the attempts, since each would repeat the step's work. A step with unlimited attempts pauses its
// run, because its code expects no failure.
func (t *task) stopAtRefusal(err error) error {
	if err == nil {
		bad := checkAppendNames(t.effects.Appends)
		if bad == nil {
			return nil
		}
		var refused result
		refused.refuse(event.AsError(bad))
		err = refused.err
	} else if _, ok := errors.AsType[lossless.Refused](err); !ok {
		return err
	}
	if t.step.options.Retry.Attempts == 0 {
		return refusedResult{Final(err)}
	}
	return Final(err)
}

// checkAppendNames finds a stream or a type that every cluster refuses.
func checkAppendNames(appends []managers.Append) error {
	for _, a := range appends {
		if err := event.CheckUnreserved(a.Stream, a.Event.Type); err != nil {
			return err
		}
		if a.Stream == "" {
			continue
		}
		if err := event.CheckStream("stream", a.Stream); err != nil {
			return err
		}
	}
	return nil
}
