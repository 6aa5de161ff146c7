package runop

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/check"
)

// DefaultDeployWithin is how long an answer covers new calls, unless the operation says otherwise.
const DefaultDeployWithin = time.Hour

// MaxAnswers limits the answers that a workflow keeps.
const MaxAnswers = 100

// These are the values of edri.v1.ChangeAnswer.Work.
const (
	WorkSame = 1 + iota
	WorkOther
	WorkUnknown
)

// Answers is the decoded protobuf message edri.v1.AnswerChanges.
type Answers struct {
	Type    []byte
	Answers []Answer
	Within  int64
}

// Answer is the decoded protobuf message edri.v1.ChangeAnswer.
type Answer struct {
	Name, RenamedTo []byte
	Work            uint64
}

// DecodeAnswers decodes an edri.v1.AnswerChanges.
func DecodeAnswers(b []byte) (Answers, error) {
	var o Answers
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Type)
		case 2:
			if f.WantBytes() {
				a, err := decodeAnswer(f.Bytes)
				f.Fail(err)
				o.Answers = append(o.Answers, a)
			}
		case 3:
			f.SetInt64(&o.Within)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeAnswer(b []byte) (Answer, error) {
	var a Answer
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&a.Name)
		case 2:
			if f.Within(WorkUnknown) {
				a.Work = f.Value
			}
		case 3:
			f.SetBytes(&a.RenamedTo)
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}

// CheckAnswers validates the fields of an edri.v1.AnswerChanges.
func CheckAnswers(o Answers) error {
	if len(o.Answers) == 0 || len(o.Answers) > MaxAnswers {
		return check.Invalid("answers: give 1 to %d answers, and not %d", MaxAnswers, len(o.Answers))
	}
	named := map[string]bool{}
	for _, a := range o.Answers {
		if err := cmp.Or(event.CheckName("name of a call", a.Name), event.CheckText("renamed_to", a.RenamedTo, event.MaxNameBytes)); err != nil {
			return err
		}
		switch {
		case named[string(a.Name)]:
			return check.Invalid("answers: %s has two answers", a.Name)
		case a.Work == 0:
			return check.Invalid("answers: say whether %s is the same work or other work", a.Name)
		case a.Work != WorkSame && len(a.RenamedTo) > 0:
			return check.Invalid("answers: %s can have a new name only if it is the same work", a.Name)
		}
		named[string(a.Name)] = true
	}
	return cmp.Or(CheckType(o.Type), check.Duration("deploy_within", o.Within))
}
