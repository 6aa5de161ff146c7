package explain

import (
	"context"
	"fmt"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// Previewer previews a repair that accepts some risks.
type Previewer func(accept workflows.Risks) (client.RepairPreview, error)

// RetryPreviewer previews the retry of a run in any state.
func RetryPreviewer(ctx context.Context, c *client.Client, r client.Run, with client.RunRetry) Previewer {
	return func(accept workflows.Risks) (client.RepairPreview, error) {
		with.Accept = accept
		if r.Status != workflows.Failed {
			return PreviewPaused(ctx, c, r, with)
		}
		return c.PreviewRetry(ctx, r.RunID, with)
	}
}

// WithAllRisks also previews a repair that is refused until a person accepts its risks.
func (preview Previewer) WithAllRisks(accept workflows.Risks) (client.RepairPreview, error) {
	p, err := preview(accept)
	if event.CodeOf(err) == event.CodeCheckFailed {
		return preview(workflows.AllRisks)
	}
	return p, err
}

// SkipForRisks returns why a repair of many runs leaves one run out.
func SkipForRisks(risks []workflows.Risk) error {
	_, kinds := workflows.Risks(0).Left(risks)
	return &SkippedError{Risks: kinds, Why: Printable(strings.Join(kinds.Reasons(risks), "; "))}
}

// RetryOneOfMany retries a run, or skips it if that has a risk which accept lacks.
func RetryOneOfMany(ctx context.Context, c *client.Client, run client.RunID, with client.RunRetry) error {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return err
	}
	p, err := RetryPreviewer(ctx, c, r, with).WithAllRisks(with.Accept)
	if err != nil {
		return err
	}
	if left, kinds := with.Accept.Left(p.Risks); kinds != 0 {
		return SkipForRisks(left)
	}
	with.Strict = true
	_, err = Retry(ctx, c, run, with)
	return err
}

// RiskMeaning says what a kind of risk means in any run.
var RiskMeaning = map[workflows.Risks]string{
	workflows.RiskRepeat:   "work would run again with a new idempotency key, or an at-most-once step would run again",
	workflows.RiskUndone:   "finished work would be kept, although a refund or a cleanup may have undone it, or a canceled run would forget work that it has yet to undo",
	workflows.RiskDecided:  "a dismissal, a cancel or the answer to an update would be overruled, or a received event or signal would be lost",
	workflows.RiskReplaced: "a parent or a later run may have done the work",
	workflows.RiskUnknown:  "edri cannot judge a part of the history",
}

// LeftRuns says why a bulk repair has left some runs.
type LeftRuns struct {
	Kind workflows.Risks // 0: accepting a risk does not help
	Text string
	Why  string // the part of Text that says what could happen
}

// WhyLeft asks the cluster about one example of each kind. A bulk repair keeps no texts, so an erasure need not reach it.
func WhyLeft(ctx context.Context, c *client.Client, p workflows.BulkProgress) (list []LeftRuns) {
	anyRisk := client.RunRetry{Accept: workflows.AllRisks}
	for kind := range p.Skipped.Risks().Kinds() {
		skipped, why := p.Skipped.Of(kind), RiskMeaning[kind]
		preview, _ := c.PreviewRetry(ctx, client.RunID{ID: skipped.ID, Number: skipped.Number}, anyRisk) // the run may have changed since
		if alike, _ := (^kind).Left(preview.Risks); len(alike) > 0 {
			why = alike[0].Why
		}
		list = append(list, LeftRuns{kind, fmt.Sprintf("%s skipped for the risk %s: %s.", event.FormatCount(skipped.Runs, "run was", "runs were"), kind, why), why})
	}
	list = append(list, leftUncovered(ctx, c, p)...)
	if p.RefusedID == "" || p.Dismiss {
		return list
	}
	run := client.RunID{ID: p.RefusedID, Number: p.RefusedNumber}
	if r, err := c.Run(ctx, run, client.Linearizable); err != nil || NeedsNoRetry(r) != "" {
		return list
	}
	preview, err := c.PreviewRetry(ctx, run, anyRisk)
	why := ""
	switch {
	case event.CodeOf(err) == event.CodeCheckFailed:
		why = event.AsError(err).Message
	case len(preview.Undecided) > 0:
		why = preview.Undecided[0].Why
	default:
		return list
	}
	return append(list, LeftRuns{Text: fmt.Sprintf("Run %s needs a repair of its own: %s.", p.RefusedID, strings.TrimSuffix(why, "."))})
}

// leftUncovered counts the unresolved runs for which a bulk retry has nothing to try again.
func leftUncovered(ctx context.Context, c *client.Client, p workflows.BulkProgress) []LeftRuns {
	if p.Dismiss {
		return nil
	}
	failures, _ := c.Failures(ctx, p.Workflow) // without them, only this explanation is missing
	var runs uint64
	for _, g := range failures.Groups {
		if !p.Covers(g.State) && (p.Group == "" || p.Group == g.ID) {
			runs += g.Runs
		}
	}
	if runs == 0 {
		return nil
	}
	const why = " timed out or ended with unfinished work, which a retry cannot repair. Check that work, then reset or dismiss."
	return []LeftRuns{{Text: event.FormatCount(runs, "run has", "runs have") + why}}
}
