package runop

import (
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Complete is the decoded protobuf message edri.v1.CompleteStep.
type Complete struct {
	rows.Target
	Step         []byte
	Seq          uint64 // 0 means the first open step with the name
	rows.Outcome        // the step's result or error
	Note         []byte
	Through      uint64 // the history's last revision when the step was seen open; 0 skips this check
}

// DecodeComplete decodes an edri.v1.CompleteStep.
func DecodeComplete(b []byte) (Complete, error) {
	var o Complete
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f):
		case f.Number == 3:
			f.SetBytes(&o.Step)
		case f.Number == 4:
			f.SetUint64(&o.Seq)
		case f.Number == 5:
			f.SetBytes(&o.Result)
		case f.Number == 6:
			f.SetBytes(&o.Failure)
		case f.Number == 7:
			f.SetBytes(&o.Note)
		case f.Number == 8:
			f.SetUint64(&o.Through)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckComplete validates the fields of an edri.v1.CompleteStep.
func CheckComplete(o Complete) error {
	if (len(o.Result) == 0) == (len(o.Failure) == 0) {
		return check.Invalid("result and error: one of them is needed")
	}
	if size := 2*len(o.Note) + len(o.Result) + len(o.Failure); size > limits.MaxPayload {
		return check.TooLarge("result, error and note", size)
	}
	return cmp.Or(checkTarget(o.Target), event.CheckName("step", o.Step), check.Note("note", o.Note), check.JSON("result", o.Result), checkFailure(o.Failure))
}

// checkFailure validates the JSON error that a person sets for a step. An error that the worker cannot decode would
// pause the run.
func checkFailure(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	if err := cmp.Or(check.JSON("error", b), check.Members("error", b)); err != nil {
		return err
	}
	var err error
	typed := false
	jsonread.Members(b, func(name, v jsonread.Value) {
		switch text := name.Text(); {
		case text == "type" && v.Kind == '"':
			typed = v.Text() != ""
		case text == "message" && v.Kind == '"', text == "details":
		case text == "final" && (string(v.Raw) == "true" || string(v.Raw) == "false"):
		default:
			err = check.Invalid("error: has a type, a message and details, but no such %+q", text)
		}
	})
	if err == nil && !typed {
		err = check.Invalid("error: its type is missing")
	}
	return err
}

// RetryStep is the decoded protobuf message edri.v1.RetryStep.
type RetryStep struct {
	rows.Target
	Seq uint64 // the step to retry, or 0 for all failing steps
}

// DecodeRetryStep decodes an edri.v1.RetryStep.
func DecodeRetryStep(b []byte) (RetryStep, error) {
	var o RetryStep
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f):
		case f.Number == 3:
			f.SetUint64(&o.Seq)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckRetryStep validates the fields of an edri.v1.RetryStep.
func CheckRetryStep(o RetryStep) error { return checkTarget(o.Target) }
