package client

import (
	"context"
	"errors"
	"fmt"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

const repairsPreview unary[edriv1.PreviewRepairRequest, edriv1.RepairPreview] = edriv1connect.RepairsPreviewProcedure

// RunRetry says how a failed run is retried.
type RunRetry struct {
	// Step limits the retry to the failures of steps, requests or child workflows with this name.
	Step string
	Note string
	// Repeat and Results decide about work that may have taken effect, such as a step that runs at most once
	// and was cut off. Name it by a step's name, a child's ID, or RUN#SEQ. Work in Repeat runs again.
	// Work in Results does not, and has that JSON as its result.
	Repeat  []string
	Results map[string]string
}

func (r *RunRetry) message(run RunID) *edriv1.RetryRun {
	return &edriv1.RetryRun{Id: run.ID, Number: run.Number, Note: r.Note, Step: r.Step, Repeat: r.Repeat, Results: r.Results}
}

// RepairPreview says what a retry or a reset would do.
type RepairPreview struct {
	// Repeats describes the work that is done again, for people.
	Repeats []string `json:"repeats"`
	// Undecided is the work that RunRetry must name. Without that the retry is refused.
	Undecided []UndecidedWork `json:"undecided,omitempty"`
	// Warnings says what a retry cannot make up for.
	Warnings []string `json:"warnings,omitempty"`
}

// UndecidedWork is a step or a child that may have taken effect.
type UndecidedWork struct {
	Name string `json:"name"` // RUN#SEQ
	Why  string `json:"why"`
	// RepeatOnly says that it takes no result. Name is then that of a cleanup step, or the ID of a child.
	RepeatOnly bool `json:"repeat_only,omitempty"`
}

// RetryFailedRun is RetryFailedRunWith with only a step, which may be empty, and a note.
func (c *Client) RetryFailedRun(ctx context.Context, run RunID, step, note string) (RunID, error) {
	return c.RetryFailedRunWith(ctx, run, RunRetry{Step: step, Note: note})
}

// RetryFailedRunWith continues a failed run as a new run, as if the failed work had only taken longer. That
// work gets a full set of attempts, and keeps its effect ids. The error is check_failed in these cases:
//
//   - The run has not failed, or not by a step, request or child.
//   - It is not the latest run with its ID.
//   - Its code reacted to the failure with more work, such as compensation. If those were only
//     steps that clean up, name them in Repeat.
//   - It is a child whose parent has gone on, and Repeat does not have its ID.
//   - Work may have taken effect, and with does not name it.
func (c *Client) RetryFailedRunWith(ctx context.Context, run RunID, with RunRetry) (RunID, error) {
	if run.Number == 0 {
		r, err := c.Run(ctx, run, Linearizable)
		if err != nil {
			return RunID{}, err
		}
		run = r.RunID
		if r.Status != workflows.Failed {
			return RunID{}, event.Errorf(event.CodeCheckFailed, "run %s/%d has not failed: it is %s", run.ID, run.Number, r.Status)
		}
	}
	if len(with.Results) > 0 { // an older node would ignore them, and repeat the work
		if _, err := c.PreviewRetry(ctx, run, with); err != nil {
			return RunID{}, err
		}
	}
	return c.replaceRun(ctx, run, func(ctx context.Context, n *server) (uint64, error) {
		response, err := workflowsRetry.call(ctx, n, with.message(run))
		return response.GetNumber(), err
	})
}

// PreviewRetry tells what RetryFailedRunWith would repeat, or returns its error. It changes nothing.
// An older node cannot tell: the error then wraps errors.ErrUnsupported.
func (c *Client) PreviewRetry(ctx context.Context, run RunID, with RunRetry) (RepairPreview, error) {
	return c.previewRepair(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Retry{Retry: with.message(run)}})
}

// PreviewReset is PreviewRetry for ResetRun.
func (c *Client) PreviewReset(ctx context.Context, run RunID, to Reset) (RepairPreview, error) {
	request, err := c.resetMessage(ctx, run, to)
	if err != nil {
		return RepairPreview{}, err
	}
	return c.previewRepair(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Reset_{Reset_: request}})
}

func (c *Client) previewRepair(ctx context.Context, request *edriv1.PreviewRepairRequest) (RepairPreview, error) {
	var m *edriv1.RepairPreview
	err := c.ask(ctx, func(ctx context.Context, n *server) (err error) {
		m, err = repairsPreview.call(ctx, n, request)
		if connect.CodeOf(err) == connect.CodeUnimplemented {
			return nil
		}
		return err
	})
	if err == nil && m == nil {
		err = fmt.Errorf("%w: this needs all nodes to be upgraded", errors.ErrUnsupported)
	}
	preview := RepairPreview{Repeats: m.GetRepeats(), Warnings: m.GetWarnings()}
	for _, u := range m.GetUndecided() {
		preview.Undecided = append(preview.Undecided, UndecidedWork{u.Name, u.Why, u.RepeatOnly})
	}
	return preview, err
}

// checkDecided refuses to let a paused run go on if that would repeat a step which the person must name.
// It leaves all other refusals to the operation.
func (c *Client) checkDecided(ctx context.Context, run RunID, repeat []string) error {
	p, err := c.PreviewRetry(ctx, run, RunRetry{Repeat: repeat})
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	switch event.CodeOf(err) {
	case event.CodeCheckFailed, event.CodeNotFound, event.CodeDenied, event.CodeInvalid:
		return nil
	}
	if len(p.Undecided) == 0 {
		return err
	}
	if r, err := c.Run(ctx, run, Linearizable); err == nil && r.Status == workflows.Failed {
		return nil
	}
	var why, flags string
	for _, u := range p.Undecided {
		why += u.Why + ". "
		flags += " --repeat '" + u.Name + "'"
	}
	return event.Errorf(event.CodeCheckFailed, "%sCheck what has happened, then retry with%s, or complete the step", why, flags)
}
