package workflows

import "github.com/edri-io/edri/internal/format/run"

// Work says whether a call in new code means the work of the unfinished call that a run's history records.
type Work = run.Work

// These are the answers that a person can give about a changed call.
const (
	// SameWork lets a step keep its effect id. A request, a child or a wait for an event continues as it was recorded.
	SameWork = run.SameWork
	// OtherWork drops the recorded call and cancels a recorded child. The code's call then starts as new work.
	OtherWork = run.OtherWork
	// UnknownWork withdraws an earlier answer.
	UnknownWork = run.UnknownWork
)

// ChangeAnswer tells the runs of a workflow how to treat their unfinished calls with one name, if new code changes,
// renames or drops these calls. Without an answer, the run is paused.
type ChangeAnswer = run.ChangeAnswer

// Divergence says that the code of a run asks for another operation than the recorded one.
type Divergence = run.Divergence

// These values of Divergence.Input say how a call, such as a step, differs from the history in a replay.
const (
	// InputChanged says that the workflow's code passes a different input to a call, such as a step, than
	// the history records. That fails only tests and checks, and the run continues.
	InputChanged = run.InputChanged
	// InputMoved says that the input of a call, such as a step, has changed, and that the workflow's code
	// passes the recorded input to another call. It also says that the code takes another number of signals than the
	// history records. The run is paused.
	InputMoved = run.InputMoved
	// InputAstray says that an unfinished step or other call may get a new effect id after a change of the code, or
	// that other work may get the call's id. The run is paused until the workflow's code matches the history again,
	// or a ChangeAnswer covers the call. If the Divergence has a Risk, a retry must accept RiskRepeat instead.
	InputAstray = run.InputAstray
)
