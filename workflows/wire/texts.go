package wire

import (
	"encoding/json"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// ErrorText encodes an error as JSON, the form in which runs store it. It returns "" if e is nil.
func ErrorText(e *workflows.Error) (string, error) {
	if e == nil {
		return "", nil
	}
	b, err := json.Marshal(e)
	return string(b), err
}

// ParseError is the inverse of ErrorText.
func ParseError(text string) (*workflows.Error, error) {
	if text == "" {
		return nil, nil
	}
	e := new(workflows.Error)
	if err := json.Unmarshal([]byte(text), e); err != nil {
		return nil, event.Errorf(event.CodeUnavailable, "decode the error of a run: %v", err)
	}
	return e, nil
}

// StatusMessage converts a status to its protobuf value.
func StatusMessage(s workflows.Status) edriv1.RunStatus { return statuses[s] }

// StatusOf is the inverse of StatusMessage.
func StatusOf(m edriv1.RunStatus) workflows.Status {
	for status, number := range statuses {
		if number == m {
			return status
		}
	}
	return ""
}

var statuses = map[workflows.Status]edriv1.RunStatus{
	workflows.Running: edriv1.RunStatus_RUNNING, workflows.Completed: edriv1.RunStatus_COMPLETED,
	workflows.Failed: edriv1.RunStatus_FAILED, workflows.Canceled: edriv1.RunStatus_CANCELED,
	workflows.Terminated: edriv1.RunStatus_TERMINATED, workflows.TimedOut: edriv1.RunStatus_TIMED_OUT,
	workflows.Continued: edriv1.RunStatus_CONTINUED,
}
