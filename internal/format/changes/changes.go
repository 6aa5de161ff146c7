package changes

import (
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// These are the values of Call.Kind.
const (
	Step    = "step"
	Request = "request"
	Child   = "child"
	Event   = "event"
	Timer   = "timer"
)

// GraceTimer is the Call.Name of the timer that limits a run's wait for its open work after a success.
const GraceTimer = "edri.grace"

// WithGraceAnswer adds the answer that no person needs to give. The timer of a grace period does no work, so it is
// dropped if new code has not returned yet.
func WithGraceAnswer(answers []Answer) []Answer {
	return append(answers, Answer{Name: GraceTimer, Until: math.MaxInt64})
}

// MaxCalls limits the calls in one pause. A replay finds any further calls after the answer.
const MaxCalls = 1000

// Call is an unfinished call in a run's history, which the workflow's code no longer makes in that way.
type Call struct {
	Seq  uint64 `json:"seq"`
	Kind string `json:"kind"`
	// Name is the recorded name of a step, the type of a request or an awaited event, a child's workflow, or "timer".
	Name string `json:"name"`
	// Becomes is the name of the call that the code makes instead. It is empty if that call cannot be the same work.
	Becomes string `json:"becomes,omitempty"`
	// Moved says that the code still makes this step, under another number. Such a step needs no answer.
	Moved bool `json:"moved,omitempty"`
	// BeganMs is the time at which the history recorded the call, in milliseconds since 1970.
	BeganMs int64 `json:"began_ms,omitempty"`
}

// Answer is a person's decision about all changed calls with one name in one workflow.
type Answer struct {
	Name string `json:"name"`
	// SameAs is the name of the call that does the same work in the new code. It is empty if the code does other work.
	SameAs string `json:"same_as,omitempty"`
	// Until limits the answer to the calls that began by this time, in nanoseconds since 1970. Later calls come from
	// the new code, and the answer says nothing about the deploy after that.
	Until int64 `json:"until"`
}

func (a Answer) covers(c Call) bool {
	return a.Name == c.Name && c.BeganMs <= a.Until/int64(time.Millisecond) && (a.SameAs == "" || a.SameAs == c.Becomes)
}

// Answered is the data of the event changes.answered. A call is the same work if its field Becomes is set.
type Answered struct {
	Calls []Call `json:"calls"`
}

// Decide applies answers to the calls of one run. It reports false unless they cover all calls.
func Decide(calls []Call, answers []Answer) (decided Answered, ok bool) {
	for _, c := range calls {
		i := slices.IndexFunc(answers, func(a Answer) bool { return a.covers(c) })
		switch {
		case c.Moved:
			c.Becomes = ""
		case i < 0:
			return Answered{}, false
		default:
			c.Becomes = answers[i].SameAs
			ok = true
		}
		decided.Calls = append(decided.Calls, c)
	}
	return decided, ok
}

// Encode returns the event's JSON.
func (a Answered) Encode() []byte {
	list := []byte{'['}
	for i, c := range a.Calls {
		if i > 0 {
			list = append(list, ',')
		}
		var call jsonwrite.Object
		call.Number("seq", c.Seq).String("kind", c.Kind).String("name", c.Name).String("becomes", c.Becomes)
		if c.Moved {
			call.JSON("moved", []byte("true"))
		}
		list = append(list, call.Done()...)
	}
	var data jsonwrite.Object
	return data.JSON("calls", append(list, ']')).Done()
}
