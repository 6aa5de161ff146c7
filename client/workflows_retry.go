package client

import (
	"cmp"
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
)

const repairsPreview nodes.Unary[edriv1.PreviewRepairRequest, edriv1.RepairPreview] = rpcnames.RepairsPreviewProcedure

// RunRetry says how a failed run is retried.
type RunRetry struct {
	// Step limits the retry to the failures of steps, requests or child workflows with this name.
	Step string
	Note string
	// Repeat and Results say what to do with work that may have taken effect, such as an interrupted at-most-once
	// step. Identify the work by a step's name, a child's ID, or RUN#SEQ. Work that is listed in Repeat runs again.
	// Work that is a key of Results does not run again, and gets the map's JSON value as its result.
	Repeat  []string
	Results map[string]string
	// Accept has the risks of the retry that the caller accepts, such as repeated work. Any other risk refuses the retry.
	Accept run.Risks
	// Strict refuses the retry unless a connected worker has replayed it first.
	Strict bool
}

func (r *RunRetry) message(run RunID) *edriv1.RetryRun {
	return &edriv1.RetryRun{
		Id: run.ID, Number: run.Number, Note: r.Note, Step: r.Step, Repeat: r.Repeat, Results: r.Results, Accept: r.Accept.Names(), Strict: r.Strict,
	}
}

// RepairPreview says what a retry or a reset would do.
type RepairPreview struct {
	// Repeats describes, as readable text, the work that would be done again.
	Repeats []string `json:"repeats"`
	// Undecided lists the work that may have taken effect already. The cluster refuses the retry unless
	// RunRetry.Repeat or RunRetry.Results names each item.
	Undecided []UndecidedWork `json:"undecided,omitempty"`
	// Warnings lists the problems that a retry cannot fix.
	Warnings []string `json:"warnings,omitempty"`
	// Risks lists all risks of the retry or reset, whether the caller has accepted them or not.
	Risks []run.Risk `json:"risks,omitempty"`
	// Pauses lists the runs that a connected worker's code would pause right after the retry or reset.
	Pauses []run.RepairPause `json:"pauses,omitempty"`
	// Unchecked is true if no worker has replayed the retry or reset.
	Unchecked bool `json:"unchecked,omitempty"`
	// Refusal is the message with which the cluster would refuse the retry or reset. It is empty if it would go ahead.
	Refusal string `json:"refusal,omitempty"`
	// Command is the command line that makes the retry or reset, and accepts its risks and its undecided work.
	Command string `json:"command,omitempty"`
}

// Unaccepted returns the risks that are not in the given set, both as a list and as a set of their kinds.
func (p RepairPreview) Unaccepted(accept run.Risks) ([]run.Risk, run.Risks) {
	return accept.Left(p.Risks)
}

// UndecidedWork is a step or a child workflow that may have taken effect. Before a retry, the caller must decide
// whether to repeat it.
type UndecidedWork struct {
	Name string `json:"name"` // the run and the work's sequence number, as RUN#SEQ
	Why  string `json:"why"`
	// RepeatOnly is true if the work cannot be given a result in RunRetry.Results. Name is then the name of a step.
	RepeatOnly bool `json:"repeat_only,omitempty"`
}

// RetryFailedRun calls RetryFailedRunWith with only the options Step and Note. The argument step may be empty.
func (c *Client) RetryFailedRun(ctx context.Context, run RunID, step, note string) (RunID, error) {
	return c.RetryFailedRunWith(ctx, run, RunRetry{Step: step, Note: note})
}

// RetryFailedRunWith continues a failed run as a new run, as if the failed work had only taken longer. That
// work gets a full set of attempts, and keeps its effect ids. For a run that was canceled or has timed out, it repeats a
// failed compensation. The error is check_failed in these cases, and its message lists all reasons:
//
//   - The run has not failed, or not by a step, request or child.
//   - The retry has a risk that Accept lacks. For example, a run that has compensated can only start over.
//   - An at-most-once step may have taken effect, and neither Repeat nor Results names it.
//   - The code of a connected worker would pause the run.
//   - Strict is set, and no worker has replayed the run.
func (c *Client) RetryFailedRunWith(ctx context.Context, id RunID, with RunRetry) (RunID, error) {
	if id.Number == 0 {
		r, err := c.Run(ctx, id, Linearizable)
		if err != nil {
			return RunID{}, err
		}
		id = r.RunID
		if r.Status != run.Failed && r.Status != run.Canceled && r.Status != run.TimedOut {
			return RunID{}, event.Errorf(event.CodeCheckFailed, "run %s/%d has not failed: it is %s", id.ID, id.Number, r.Status)
		}
	}
	return c.replaceRun(ctx, id, func(ctx context.Context, n *nodes.Server) (uint64, error) {
		response, err := workflowsRetry.Call(ctx, n, with.message(id))
		return response.GetNumber(), err
	})
}

// risksOf parses the names of risks. A name that only a newer node knows becomes RiskUnknown.
func risksOf(names ...string) (set run.Risks) {
	for _, name := range names {
		kind, _ := run.ParseRisks(name)
		set |= cmp.Or(kind, run.RiskUnknown)
	}
	return set
}

// PreviewRetry tells what RetryFailedRunWith would repeat, and why it would be refused. It changes nothing. It returns
// an error if the retry is impossible, whatever the caller accepts.
func (c *Client) PreviewRetry(ctx context.Context, run RunID, with RunRetry) (RepairPreview, error) {
	return c.previewRepair(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Retry{Retry: with.message(run)}})
}

// PreviewReset tells what ResetRun would repeat, and changes nothing; see PreviewRetry.
func (c *Client) PreviewReset(ctx context.Context, run RunID, to Reset) (RepairPreview, error) {
	request, err := c.resetMessage(ctx, run, to)
	if err != nil {
		return RepairPreview{}, err
	}
	return c.previewRepair(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Reset_{Reset_: request}})
}

func riskOf(m *edriv1.RepairRisk) run.Risk {
	return run.Risk{Kind: risksOf(m.GetKind()), Run: m.GetRun(), Why: m.GetWhy(), Fact: m.GetFact()}
}

func pauseOf(m *edriv1.RepairPause) run.RepairPause {
	return run.RepairPause{Run: m.GetRun(), Workflow: m.GetWorkflow(), Why: m.GetWhy(), SameWork: m.GetSameWork(), OtherWork: m.GetOtherWork()}
}

func (c *Client) previewRepair(ctx context.Context, request *edriv1.PreviewRepairRequest) (RepairPreview, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, repairsPreview, request)
	preview := RepairPreview{Repeats: m.GetRepeats(), Warnings: m.GetWarnings(), Unchecked: m.GetUnchecked(), Refusal: m.GetRefusal(), Command: m.GetCommand()}
	for _, risk := range m.GetRisks() {
		preview.Risks = append(preview.Risks, riskOf(risk))
	}
	for _, pause := range m.GetPauses() {
		preview.Pauses = append(preview.Pauses, pauseOf(pause))
	}
	for _, u := range m.GetUndecided() {
		preview.Undecided = append(preview.Undecided, UndecidedWork{u.Name, u.Why, u.RepeatOnly})
	}
	return preview, err
}
