package explain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// What a retry and a reset mean for systems outside, and what it means that no worker has replayed a repair.
const (
	RetryKeepsIDs   = "Steps that were under way run again too. A service may answer a known effect id with its stored refusal: a new charge needs a reset."
	ResetMakesIDs   = "Repeated work has new effect ids, so a bank books it again."
	RepairUnchecked = "The repair is unchecked: no worker has replayed it, so a worker's code may still pause the run."
)

// RetryAdvice says whether the reader can retry an ended run. The zero value advises nothing.
type RetryAdvice struct {
	client.RepairPreview
	// Possible is true if a retry can go ahead, at least after the reader has done what Refusal asks for.
	Possible bool
}

// AdviseRetry asks the cluster, so that nobody is advised a retry that is then refused.
func AdviseRetry(ctx context.Context, c *client.Client, r client.Run) RetryAdvice {
	if !mayHaveFailure(r) || r.Next != 0 {
		return RetryAdvice{}
	}
	p, err := c.PreviewRetry(ctx, r.RunID, client.RunRetry{})
	if event.CodeOf(err) == event.CodeCheckFailed {
		p.Refusal = event.AsError(err).Message
	}
	return RetryAdvice{p, err == nil}
}

// mayHaveFailure reports whether a run has failed, or has ended otherwise with a compensation that has failed.
func mayHaveFailure(r client.Run) bool {
	stopped := r.Status == workflows.Canceled || r.Status == workflows.TimedOut
	return r.Status == workflows.Failed || stopped && slices.ContainsFunc(r.Unfinished, func(u workflows.Unfinished) bool { return u.Kind == "compensation_failed" })
}

// StartsOver reports whether a retry with these risks runs the workflow again from its beginning.
func StartsOver(risks []workflows.Risk) bool {
	return slices.ContainsFunc(risks, func(risk workflows.Risk) bool { return risk.Fact == workflows.FactStartsOver })
}

// Refusal returns the error with which the cluster would refuse a previewed repair, or nil.
func Refusal(p client.RepairPreview) error {
	if p.Refusal == "" {
		return nil
	}
	return event.Errorf(event.CodeCheckFailed, "%s", p.Refusal)
}

// ParseAnswers reads the values of --same-work and --other-work.
func ParseAnswers(same, other []string) (list []workflows.ChangeAnswer) {
	for _, text := range same {
		name, renamed, _ := strings.Cut(text, "=")
		list = append(list, workflows.ChangeAnswer{Name: name, Work: workflows.SameWork, RenamedTo: renamed})
	}
	for _, name := range other {
		list = append(list, workflows.ChangeAnswer{Name: name, Work: workflows.OtherWork})
	}
	return list
}

// RetryDiverged retries the runs of a workflow that are paused because their code differs from their history. Call it
// after an answer about changed calls. It returns how many runs continue, and why the others do not.
func RetryDiverged(ctx context.Context, c *client.Client, workflow string) (retried int, refused []string, _ error) {
	for r, err := range c.ListRuns(ctx, "paused = true and type = "+strconv.Quote(workflow), client.ListOptions{Consistency: client.Linearizable}) {
		if err != nil {
			return retried, refused, err
		}
		if r.Note != "divergence" || r.Defaults == "" {
			continue
		}
		switch err := c.RetryRun(ctx, r.RunID, "a changed call has an answer"); event.CodeOf(err) {
		case "":
			retried++
		case event.CodeCheckFailed, event.CodeRunEnded:
			refused = append(refused, fmt.Sprintf("run %s is not retried: %s", RunName(r.RunID), Printable(event.AsError(err).Message)))
		default:
			return retried, refused, fmt.Errorf("retry run %s: %w; the answer is stored, so give it again", RunName(r.RunID), err)
		}
	}
	return retried, refused, nil
}

// CommandWithoutSignal returns the command that continues a run which is paused because it cannot decode a signal. It
// returns "" for any other run.
func CommandWithoutSignal(ctx context.Context, c *client.Client, r client.Run) string {
	if !r.Paused || r.Note != "invalid signal" {
		return ""
	}
	t, err := ReadTimeline(ctx, c, r)
	if err != nil || t.Pause == nil {
		return ""
	}
	d := t.Pause.Diagnose(r)
	if d.DropSignalsAfter == "" {
		return ""
	}
	p, _ := d.offers[0].preview(ctx, c, r)
	return cmp.Or(p.Command, d.offers[0].command)
}

// offer is a repair that a line of Diagnosis.Next recommends. The line ends with the command.
type offer struct {
	command string
	reset   *client.Reset // nil for a retry; without a point if the reader must choose one
}

// AskGate corrects the recommended retries and resets, so that the cluster does not refuse them.
func (d *Diagnosis) AskGate(ctx context.Context, c *client.Client, r client.Run) {
	for _, o := range d.offers {
		i := slices.IndexFunc(d.Next, func(line string) bool { return strings.HasSuffix(line, o.command) })
		p, isOpen := o.preview(ctx, c, r)
		risks, kinds := p.Unaccepted(0)
		if o.reset != nil {
			risks, kinds = p.Unaccepted(workflows.RiskRepeat)
		}
		facts := kinds.Reasons(risks)
		for _, u := range p.Undecided {
			facts = append(facts, u.Why)
		}
		switch {
		case len(facts) > 0 && isOpen:
			d.Next[i] += " --dry-run"
		case len(facts) > 0:
			d.Next[i] = strings.TrimSuffix(d.Next[i], o.command) + p.Command
			for _, fact := range facts {
				if !slices.Contains(d.Facts, Fact{"check", fact}) {
					d.Facts = append(d.Facts, Fact{"check", fact})
				}
			}
		}
		if len(p.Pauses) > 0 && o.reset == nil {
			d.Next = slices.Insert(d.Next, i, "the code has changed, so first do this. "+p.Pauses[0].Advice())
			d.Question = p.Pauses[0]
		}
	}
}

// preview asks the gate. If the reader must choose the point of the reset, it previews a reset to the run's start.
func (o offer) preview(ctx context.Context, c *client.Client, r client.Run) (p client.RepairPreview, isOpen bool) {
	if o.reset == nil {
		p, _ = c.PreviewRetry(ctx, r.RunID, client.RunRetry{}) // The reader may have no permission to repair the run.
		return p, false
	}
	to := *o.reset
	isOpen = to.Revision == 0 && to.Seq == 0 && len(r.History) > 0
	if isOpen {
		to.Revision = r.History[0].From
	}
	p, _ = c.PreviewReset(ctx, r.RunID, to) // likewise
	return p, isOpen
}
