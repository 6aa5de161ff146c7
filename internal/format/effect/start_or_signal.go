package effect

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

// RunChange starts a run of a workflow, or signals one. If it does both, a run with the ID that is under way gets
// the signal, and none is started. If the cluster refuses it, no effect is committed.
type RunChange struct {
	// ID names the run. A start without one gets an ID that is the same for every attempt.
	ID string
	// Workflow is the workflow to start; empty: none. The fields up to Signal are as in workflows.Start.
	Workflow    string
	Input       []byte // JSON
	Attributes  map[string]any
	Priority    int
	Correlation string // default: the correlation of the handled event, or of the step's run
	Cause       string // default: the handler's or step's work, with the ID or else the start's index
	// Signal is the name of the signal to send; empty: none.
	Signal      string
	SignalInput []byte // JSON
	// PassSignal starts the next run with an unread signal after a cancel or a timeout too, and not only after a completion.
	// It needs ID, Workflow and Signal, and no Cause.
	PassSignal bool
	// SameWorkflow refuses a start with a signal if the existing run belongs to another workflow. A client sets it.
	SameWorkflow bool
	// Once starts nothing if the workflow already has a run with the ID, even an ended run. It stands for ConflictUse,
	// ReuseNever and SameWorkflow. A Signal for an ended run is refused.
	Once bool
	// Cancel asks the last run with the ID to end, and Terminate ends it at once. They exclude the fields above.
	Cancel, Terminate bool
	Reason            string // why the run is canceled or terminated
}

// CheckPassSignal refuses PassSignal if the other fields would lose the signal or its work. Workers call it before
// they set the defaults.
func (c *RunChange) CheckPassSignal() error {
	if c.PassSignal && (c.ID == "" || c.Workflow == "" || c.Signal == "" || c.Cause != "") {
		return event.Errorf(event.CodeInvalid, "run %q: PassSignal needs ID, Workflow and Signal, and no Cause", c.ID)
	}
	return nil
}

// Start starts a run of a workflow with an input, which is encoded as JSON. The id may be empty. For more
// control, add to Runs directly.
func (e *Effects) Start(workflow, id string, input any) {
	addEffect(&e.Runs, RunChange{ID: id, Workflow: workflow, Input: e.runInput(input)})
}

// Signal sends a signal to the last run of an id. Its input is encoded as JSON.
func (e *Effects) Signal(id, name string, input any) {
	addEffect(&e.Runs, RunChange{ID: id, Signal: name, SignalInput: e.runInput(input)})
}

func (e *Effects) runInput(input any) []byte {
	if input == nil {
		return nil
	}
	encoded, err := lossless.Marshal("input for a run", input, lossless.OwnType)
	if err != nil {
		Fail(e, fmt.Errorf("encode input for a run: %w", err))
	}
	return encoded
}
