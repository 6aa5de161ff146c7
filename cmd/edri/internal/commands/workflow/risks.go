package workflow

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

const riskHelp = `

The cluster refuses a retry or a reset (a repair) that has one of these risks, unless you
list the risk in --accept:
  repeat    work gets a new idempotency key, or an at-most-once step runs again
  undone    finished work is kept, although a refund or a cleanup may have undone it,
            or a run that stays canceled forgets work that it has yet to undo
  decided   the repair overrides a dismissal, a cancellation or the answer to an update,
            or a wait or a child starts again without an event or signal that it had
  replaced  the parent run, a later run with the same id, or a run that is still open
            may do the same work
  unknown   edri cannot check part of the history, such as a deleted child run
It also refuses a repair if the code of a connected worker would pause the run. A refusal
changes nothing. It lists all reasons, and prints the command that accepts them.`

// acceptFlag is the value of --accept.
type acceptFlag struct{ *workflows.Risks }

func (f acceptFlag) Type() string { return "risks" }

func (f acceptFlag) Set(text string) error {
	var more workflows.Risks
	err := more.UnmarshalText([]byte(text))
	*f.Risks |= more
	return err
}

func acceptVar(cmd *cobra.Command, accept *workflows.Risks) {
	cmd.Flags().Var(acceptFlag{accept}, "accept", "accept these risks: "+strings.Join(workflows.AllRisks.Names(), ", "))
}

// repairer makes the retries or resets of one command, and tells which work they repeat.
type repairer struct {
	app     *app.App
	cmd     *cobra.Command
	accept  workflows.Risks
	implied workflows.Risks // by the command
	strict  bool
	dryRun  bool
	meaning string

	mu   sync.Mutex      // with --filter, many runs are changed at once
	said map[string]bool // the sentences that are said only once
}

// repair is the retry or reset of one run. Both functions take the accepted risks.
type repair struct {
	preview func(workflows.Risks) (client.RepairPreview, error)
	do      func(workflows.Risks) (client.RunID, error)
}

func (f *repairer) register(cmd *cobra.Command) {
	f.cmd, f.said = cmd, map[string]bool{}
	acceptVar(cmd, &f.accept)
	cmd.Flags().BoolVar(&f.strict, "strict", false, "fail unless a connected worker has replayed the repair first")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "only list the risks and the work that would be repeated; fail if the repair would be refused")
}

// repair repairs a run unless it is a dry run, and lists the work. It returns the text of the change.
func (f *repairer) repair(run client.RunID, r repair) (string, error) {
	accept := f.accept
	p, err := r.preview(accept)
	if err == nil && p.Refusal != "" && f.meantByFilter(run, p.Risks) {
		accept |= workflows.RiskDecided
		p, err = r.preview(accept)
	}
	if err != nil {
		return "", err
	}
	if f.dryRun {
		f.list(run, p, "would repeat")
	}
	switch {
	case p.Refusal != "" && f.cmd.Flags().Changed("filter"):
		return "", explain.SkipRefused(p, accept|f.implied)
	case p.Refusal != "" || f.dryRun:
		return "is unchanged", explain.Refusal(p)
	}
	next, err := r.do(accept)
	if err != nil {
		return "", err
	}
	if next.Number == 0 { // it was only paused
		f.list(run, client.RepairPreview{Unchecked: p.Unchecked}, "")
		return "", nil
	}
	f.list(run, p, "repeats")
	return "goes on as " + explain.RunName(next), nil
}

// list writes the repeated work. In a dry run, it also writes each risk and the work that needs a decision.
func (f *repairer) list(run client.RunID, p client.RepairPreview, verb string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	line := func(format string, args ...any) {
		fmt.Fprintln(f.app.Stderr, explain.Printable(fmt.Sprintf(format, args...)))
	}
	once := func(sentence string) {
		if !f.said[sentence] {
			f.said[sentence] = true
			line("%s", sentence)
		}
	}
	for _, work := range p.Repeats {
		line("%s %s %s", run.ID, verb, work)
	}
	for _, u := range p.Undecided {
		needs := "--repeat or --result"
		if u.RepeatOnly {
			needs = "--repeat"
		}
		line("%s needs %s: %s", u.Name, needs, u.Why)
	}
	for _, warning := range p.Warnings {
		f.app.WarnOperator(warning)
	}
	risks, kinds := f.implied.Left(p.Risks)
	if verb != "" && kinds&workflows.RiskRepeat == 0 { // else the ids may not stay
		once(f.meaning)
	}
	if p.Unchecked {
		once(explain.RepairUnchecked)
	}
	if !f.dryRun {
		return
	}
	for _, risk := range risks {
		line("risk %s: %s", risk.Kind, risk.Why)
	}
}

// writeSkipped says why a bulk repair has left runs.
func writeSkipped(ctx context.Context, a *app.App, c *client.Client, p workflows.BulkProgress) {
	for _, left := range explain.WhyLeft(ctx, c, p) {
		fmt.Fprintln(a.Stderr, explain.Printable(left.Text))
	}
}
