package explain

import (
	"context"
	"fmt"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/workflows"
)

// SkipRefused returns why a repair of many runs leaves out a run that the cluster refuses.
func SkipRefused(p client.RepairPreview, accepted workflows.Risks) error {
	skipped := &SkippedError{Why: Printable(p.Refusal), Refused: true}
	if len(p.Pauses) > 0 {
		skipped.Advice = p.Pauses[0].Advice()
	}
	if left, kinds := p.Unaccepted(accepted); kinds != 0 && len(p.Pauses)+len(p.Undecided) == 0 {
		skipped.Risks, skipped.Why = kinds, Printable(strings.Join(kinds.Reasons(left), "; "))
	}
	return skipped
}

// RetryOneOfMany retries a run. If only a risk forbids that, it returns a SkippedError.
func RetryOneOfMany(ctx context.Context, c *client.Client, run client.RunID, with client.RunRetry) error {
	_, refusal := Retry(ctx, c, run, with)
	if event.CodeOf(refusal) != event.CodeCheckFailed {
		return refusal
	}
	p, err := c.PreviewRetry(ctx, run, with)
	if _, kinds := p.Unaccepted(with.Accept); err != nil || kinds == 0 || len(p.Pauses)+len(p.Undecided) > 0 {
		return refusal
	}
	return SkipRefused(p, with.Accept)
}

// RiskMeaning says what a kind of risk means in any run.
var RiskMeaning = map[workflows.Risks]string{
	workflows.RiskRepeat:   "work would run again with a new idempotency key, or an at-most-once step would run again",
	workflows.RiskUndone:   "finished work would be kept, although a refund or a cleanup may have undone it, or a canceled run would forget work that it has yet to undo",
	workflows.RiskDecided:  "a dismissal, a cancel or the answer to an update would be overruled, or a received event or signal would be lost",
	workflows.RiskReplaced: "a parent, a later run or a run that is still open may do the same work",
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
	with := client.RunRetry{Accept: p.Accept}
	for kind := range p.Skipped.Risks().Kinds() {
		skipped, why := p.Skipped.Of(kind), RiskMeaning[kind]
		preview, _ := c.PreviewRetry(ctx, client.RunID{ID: skipped.ID, Number: skipped.Number}, with) // the run may have changed since
		if alike, _ := (^kind).Left(preview.Risks); len(alike) > 0 {
			why = alike[0].Why
		}
		list = append(list, LeftRuns{kind, fmt.Sprintf("%s skipped for the risk %s: %s.", plural.Count(skipped.Runs, "run was", "runs were"), kind, why), why})
	}
	list = append(list, leftUncovered(ctx, c, p)...)
	if p.RefusedID == "" || p.Dismiss {
		return list
	}
	run := client.RunID{ID: p.RefusedID, Number: p.RefusedNumber}
	if r, err := c.Run(ctx, run, client.Linearizable); err != nil || NeedsNoRetry(r) != "" {
		return list
	}
	preview, err := c.PreviewRetry(ctx, run, with)
	why := ""
	switch {
	case event.CodeOf(err) == event.CodeCheckFailed:
		why = event.AsError(err).Message
	case len(preview.Pauses) > 0:
		pause := preview.Pauses[0]
		return append(list, LeftRuns{Text: fmt.Sprintf("Run %s was not retried. It would be paused, because %s. %s", pause.Run, pause.Why, pause.Advice())})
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
	const why = " timed out or ended with unfinished work, which this retry has not repaired. Check that work, then reset or dismiss."
	return []LeftRuns{{Text: plural.Count(runs, "run has", "runs have") + why}}
}
