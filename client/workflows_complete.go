package client

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

const workflowsComplete unary[edriv1.CompleteStep, edriv1.StepCompleted] = edriv1connect.WorkflowsCompleteProcedure

// Completion is a result or an error that a person supplies for a step, instead of the step's
// function.
type Completion struct {
	Step string // name of the step
	// Seq is the step's sequence number. It may be 0 if only one step with that name is open.
	Seq uint64
	// Result is JSON of the type that the step returns. If it is nil, the code gets Err as the
	// step's error, without another attempt.
	Result json.RawMessage
	Err    *workflows.Error
	Note   string // the reason, for operators
}

// CompleteStep gives an open step of a run its result or its error. A running attempt ends, and its
// result is dropped. CompleteStep returns the step's sequence number, or 0 if no worker could say
// which step is open. In that case, the next worker of the run completes the first open step with
// that name. Errors:
//
//   - check_failed: the run has no open step with that name, or has several. The error lists their
//     numbers.
//   - invalid: the code cannot decode the result.
//   - outcome_unknown: an answer was lost, and the step is no longer open.
func (c *Client) CompleteStep(ctx context.Context, run RunID, with Completion) (seq uint64, err error) {
	m := &edriv1.CompleteStep{Id: run.ID, Number: run.Number, Step: with.Step, Seq: with.Seq, Result: string(with.Result), Note: with.Note}
	if with.Err != nil {
		failure, err := json.Marshal(with.Err)
		if err != nil {
			return 0, event.Errorf(event.CodeInvalid, "error of step %s: %v", with.Step, err)
		}
		m.Error = string(failure)
	}
	unsure := false
	err = c.repeat(ctx, func(ctx context.Context, n *server) error {
		response, err := workflowsComplete.call(ctx, n, m)
		if err != nil {
			unsure = unsure || mayHaveHappened(err)
			return err
		}
		seq = response.Seq
		return nil
	})
	if code := event.CodeOf(err); unsure && (code == event.CodeCheckFailed || code == event.CodeRunEnded) {
		err = event.Errorf(event.CodeOutcomeUnknown, "step %s of run %s may have been completed by a call whose answer was lost: %v", with.Step, run.ID, err)
	}
	return seq, err
}
