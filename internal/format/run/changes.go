package run

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
)

// Work says whether a call in new code means the work of the unfinished call that a run's history records.
type Work string

// These are the answers that a person can give about a changed call.
const (
	// SameWork lets a step keep its effect id. A request, a child or a wait for an event continues as it was recorded.
	SameWork Work = "same"
	// OtherWork drops the recorded call and cancels a recorded child. The code's call then starts as new work.
	OtherWork Work = "other"
	// UnknownWork withdraws an earlier answer.
	UnknownWork Work = "unknown"
)

// ChangeAnswer tells the runs of a workflow how to treat their unfinished calls with one name, if new code changes,
// renames or drops these calls. Without an answer, the run is paused.
type ChangeAnswer struct {
	// Name is the recorded name of a step, the type of a request or an awaited event, a child's workflow, or "timer".
	Name string
	Work Work
	// RenamedTo is the call's name in the new code, if it is the same work under another name.
	RenamedTo string
	// Until is set by the cluster. The answer covers the calls that began by this time.
	Until time.Time
}

// Divergence says that the code of a run asks for another operation than the recorded one.
type Divergence struct {
	// Seq is the number of the operation that was recorded, or asked for. It is 0 if the operation has no number.
	Seq uint64 `json:"seq"`
	// Revision is the place in the history where the workflow's code differs.
	Revision event.Revision `json:"revision"`
	Recorded string         `json:"recorded"`
	Asked    string         `json:"asked"`
	// Input is set if the difference shows only in a recorded checksum, such as the checksum of a step's input. See
	// InputChanged, InputMoved and InputAstray for its values.
	Input string `json:"input,omitempty"`
	// Risk says what could happen if a person lets the run continue despite InputAstray.
	Risk string `json:"risk,omitempty"`
	// Remedy has a line for each command with which a person can answer InputAstray. It is empty if there is a
	// Risk.
	Remedy string `json:"remedy,omitempty"`

	unfinished []changes.Call // the calls about which a person is asked, or nil
}

// These values of Divergence.Input say how a call, such as a step, differs from the history in a replay.
const (
	// InputChanged says that the workflow's code passes a different input to a call, such as a step, than
	// the history records. That fails only tests and checks, and the run continues.
	InputChanged = "changed"
	// InputMoved says that the input of a call, such as a step, has changed, and that the workflow's code
	// passes the recorded input to another call. It also says that the code takes another number of signals than the
	// history records. The run is paused.
	InputMoved = "moved"
	// InputAstray says that an unfinished step or other call may get a new effect id after a change of the code, or
	// that other work may get the call's id. The run is paused until the workflow's code matches the history again,
	// or a ChangeAnswer covers the call. If the Divergence has a Risk, a retry must accept RiskRepeat instead.
	InputAstray = "astray"
)

func (d *Divergence) Error() string {
	text := fmt.Sprintf("the workflow's code diverges from the history at revision %d: recorded %s, asked for %s", d.Revision, d.Recorded, d.Asked)
	if more := cmp.Or(d.Risk, d.Remedy); more != "" {
		text += "; " + strings.ReplaceAll(more, "\n", "; ")
	}
	return text
}

// AskAbout makes d ask a person about unfinished calls that new code has changed.
func AskAbout(d *Divergence, calls []changes.Call) { d.Input, d.unfinished = InputAstray, calls }

// Question returns the unfinished calls about which d asks, or nil.
func Question(d *Divergence) []changes.Call { return d.unfinished }
