package client

import (
	"cmp"
	"context"
	"slices"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/workflows"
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
	// Accept has the risks of the retry that the caller accepts, such as repeated work. The client logs a warning for
	// any other risk. If Strict is true, any other risk makes the retry fail instead.
	Accept workflows.Risks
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
	Risks []workflows.Risk `json:"risks,omitempty"`
}

// Unaccepted returns the risks that are not in the given set, both as a list and as a set of their kinds. It omits
// risks that the field Undecided also lists.
func (p RepairPreview) Unaccepted(accept workflows.Risks) ([]workflows.Risk, workflows.Risks) {
	return accept.Left(slices.DeleteFunc(slices.Clone(p.Risks), func(risk workflows.Risk) bool {
		return slices.ContainsFunc(p.Undecided, func(u UndecidedWork) bool { return u.Why == risk.Why })
	}))
}

// UndecidedWork is a step or a child workflow that may have taken effect. Before a retry, the caller must decide
// whether to repeat it.
type UndecidedWork struct {
	Name string `json:"name"` // the run and the work's sequence number, as RUN#SEQ
	Why  string `json:"why"`
	// RepeatOnly is true if the work cannot be given a result in RunRetry.Results. Name is then the name of a cleanup
	// step, or the ID of a child.
	RepeatOnly bool `json:"repeat_only,omitempty"`
}

// RetryFailedRun calls RetryFailedRunWith with only the options Step and Note. The argument step may be empty.
func (c *Client) RetryFailedRun(ctx context.Context, run RunID, step, note string) (RunID, error) {
	return c.RetryFailedRunWith(ctx, run, RunRetry{Step: step, Note: note})
}

// RetryFailedRunWith continues a failed run as a new run, as if the failed work had only taken longer. That
// work gets a full set of attempts, and keeps its effect ids. The error is check_failed in these cases:
//
//   - The run has not failed, or not by a step, request or child.
//   - It is not the latest run with its ID, unless Accept has RiskReplaced.
//   - Its code reacted to the failure with more work, such as compensation. If those were only
//     steps that clean up, name them in Repeat. With RiskRepeat in Accept, any other such run starts over.
//   - It is a child whose parent has gone on, and Repeat does not have its ID.
//   - Work may have taken effect, and neither Repeat nor Results names it.
//   - Strict is set, and the retry has a risk that Accept lacks.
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
	p, err := c.PreviewRetry(ctx, run, with)
	if err != nil {
		return RunID{}, err
	}
	next, err := c.replaceRun(ctx, run, func(ctx context.Context, n *nodes.Server) (uint64, error) {
		response, err := workflowsRetry.Call(ctx, n, with.message(run))
		return response.GetNumber(), err
	})
	if err == nil {
		c.warnOfRisks(p, with.Accept)
	}
	return next, err
}

func (c *Client) warnOfRisks(p RepairPreview, accept workflows.Risks) {
	left, _ := accept.Left(p.Risks)
	for _, risk := range left {
		c.urgent.Warn(warnings.RepairRisk, "the repair has a risk: "+risk.Why, "risk", risk.Kind)
	}
}

// risksOf parses the names of risks. A name that only a newer node knows becomes RiskUnknown.
func risksOf(names ...string) (set workflows.Risks) {
	for _, name := range names {
		kind, _ := workflows.ParseRisks(name)
		set |= cmp.Or(kind, workflows.RiskUnknown)
	}
	return set
}

// PreviewRetry tells what RetryFailedRunWith would repeat, or returns its error. It changes nothing.
func (c *Client) PreviewRetry(ctx context.Context, run RunID, with RunRetry) (RepairPreview, error) {
	return c.previewRepair(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Retry{Retry: with.message(run)}})
}

// PreviewReset tells what ResetRun would repeat, and changes nothing; see PreviewRetry.
func (c *Client) PreviewReset(ctx context.Context, run RunID, to Reset) (RepairPreview, error) {
	request, err := c.resetMessage(ctx, run, to)
	if err != nil {
		return RepairPreview{}, err
	}
	return c.previewReset(ctx, request)
}

func (c *Client) previewReset(ctx context.Context, request *edriv1.ResetRun) (RepairPreview, error) {
	return c.previewRepair(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Reset_{Reset_: request}})
}

func riskOf(m *edriv1.RepairRisk) workflows.Risk {
	return workflows.Risk{Kind: risksOf(m.GetKind()), Run: m.GetRun(), Why: m.GetWhy()}
}

func (c *Client) previewRepair(ctx context.Context, request *edriv1.PreviewRepairRequest) (RepairPreview, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, repairsPreview, request)
	preview := RepairPreview{Repeats: m.GetRepeats(), Warnings: m.GetWarnings()}
	for _, risk := range m.GetRisks() {
		preview.Risks = append(preview.Risks, riskOf(risk))
		// The node also lists each risk as a warning. Remove the duplicate.
		preview.Warnings = slices.DeleteFunc(preview.Warnings, func(line string) bool { return line == risk.Why })
	}
	for _, u := range m.GetUndecided() {
		preview.Undecided = append(preview.Undecided, UndecidedWork{u.Name, u.Why, u.RepeatOnly})
	}
	return preview, err
}

// checkDecided fails if resuming a paused run would repeat a step that may have taken effect. Steps in the given list
// are allowed to repeat. Other reasons for refusal are left to the operation itself.
func (c *Client) checkDecided(ctx context.Context, run RunID, repeat []string) error {
	p, err := c.PreviewRetry(ctx, run, RunRetry{Repeat: repeat})
	switch event.CodeOf(err) {
	case event.CodeCheckFailed, event.CodeNotFound, event.CodeDenied, event.CodeInvalid:
		return nil
	}
	if len(p.Undecided) == 0 {
		c.warnOfRisks(p, 0)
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
