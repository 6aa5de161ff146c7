package runwire

import (
	"encoding/json"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// ErrorText encodes an error as JSON, the form in which runs store it. It returns "" if e is nil.
func ErrorText(e *run.Error) (string, error) {
	if e == nil {
		return "", nil
	}
	b, err := json.Marshal(e)
	return string(b), err
}

// ParseError is the inverse of ErrorText.
func ParseError(text string) (*run.Error, error) {
	if text == "" {
		return nil, nil
	}
	e := new(run.Error)
	if err := json.Unmarshal([]byte(text), e); err != nil {
		return nil, event.Errorf(event.CodeUnavailable, "decode the error of a run: %v", err)
	}
	return e, nil
}

// StatusMessage converts a status to its protobuf value.
func StatusMessage(s run.Status) edriv1.RunStatus { return statuses[s] }

// StatusOf is the inverse of StatusMessage.
func StatusOf(m edriv1.RunStatus) run.Status {
	for status, number := range statuses {
		if number == m {
			return status
		}
	}
	return ""
}

var statuses = map[run.Status]edriv1.RunStatus{
	run.Running: edriv1.RunStatus_RUNNING, run.Completed: edriv1.RunStatus_COMPLETED,
	run.Failed: edriv1.RunStatus_FAILED, run.Canceled: edriv1.RunStatus_CANCELED,
	run.Terminated: edriv1.RunStatus_TERMINATED, run.TimedOut: edriv1.RunStatus_TIMED_OUT,
	run.Continued: edriv1.RunStatus_CONTINUED,
}
