package workflow

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/ui/explain"
	"github.com/edri-io/edri/workflows"
)

const riskHelp = `

Before edri retries or resets (repairs) a run, it checks for these risks:
  repeat    work gets a new idempotency key, or an at-most-once step runs again
  undone    finished work is kept, although a refund or a cleanup may have undone it,
            or a run that stays canceled forgets work that it has yet to undo
  decided   the repair overrides a dismissal, a cancellation or the answer to an update,
            or a wait or a child starts again without an event or signal that it had
  replaced  the parent run, or a later run with the same id, may have done the work,
            or another run of the same schedule is in progress
  unknown   edri cannot check part of the history, such as a deleted child run
When you repair many runs at once, a run is skipped if it has a risk that you have not
listed in --accept.`

const singleRiskHelp = riskHelp + `
For a single run, the command asks for confirmation if it runs in a terminal. Outside a
terminal, the command prints a warning, or fails if you give --strict.`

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

// riskFlags decides about the risks of a retry or a reset.
type riskFlags struct {
	app     *app.App
	cmd     *cobra.Command
	accept  workflows.Risks
	implied workflows.Risks // by the command
	strict  bool
	dryRun  bool
}

func (f *riskFlags) register(cmd *cobra.Command) {
	f.cmd = cmd
	acceptVar(cmd, &f.accept)
	cmd.Flags().BoolVar(&f.strict, "strict", false, "fail if the repair has a risk that is not listed in --accept")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "only list the risks and the work that would be repeated")
}

func (f *riskFlags) many() bool { return f.cmd.Flags().Changed("filter") }

func (f *riskFlags) asks() bool { return !f.many() && !f.strict && !f.dryRun && canAsk(f.app) }

// patient lifts the command's deadline if a person may have to think. Each call keeps its own.
func (f *riskFlags) patient(ctx context.Context) context.Context {
	if f.asks() {
		return f.app.Ctx
	}
	return ctx
}

// riskChoice is how one run is repaired.
type riskChoice struct {
	preview client.RepairPreview
	accept  workflows.Risks
	strict  bool
}

// choose previews a repair, and asks the person or skips the run if it has a risk.
func (f *riskFlags) choose(ctx context.Context, run client.RunID, preview explain.Previewer) (c riskChoice, err error) {
	many, asks := f.many(), f.asks()
	c = riskChoice{accept: f.accept, strict: f.strict}
	if asks || many {
		c.preview, err = preview.WithAllRisks(f.accept)
	} else {
		c.preview, err = preview(f.accept)
	}
	if err != nil || f.dryRun {
		return c, err
	}
	c.accept |= f.meantByFilter(run, c.preview.Risks)
	// A risk that comes after the preview must not slip through.
	c.strict = c.strict || many || asks
	switch left, kinds := c.preview.Unaccepted(c.accept | f.implied); {
	case kinds == 0, len(c.preview.Undecided) > 0: // the repair's refusal names that work
	case many:
		err = explain.SkipForRisks(left)
	case asks:
		c.accept |= kinds
		err = askToTake(ctx, f.app, left)
	}
	return c, err
}

func canAsk(a *app.App) bool {
	keyboard, ok := a.Stdin.(io.Writer)
	return ok && output.OnTerminal(keyboard) && output.OnTerminal(output.Unfiltered(a.Stderr))
}

func askToTake(ctx context.Context, a *app.App, risks []workflows.Risk) error {
	for _, risk := range risks {
		fmt.Fprintf(a.Stderr, "risk %s: %s\n", risk.Kind, explain.Printable(risk.Why))
	}
	fmt.Fprint(a.Stderr, "Go on? [y/N] ")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(a.Stdin).ReadString('\n') // an error means no
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
	case said := <-answer:
		if said == "y" || said == "yes" {
			return nil
		}
	}
	return errors.New("the run is unchanged")
}

// writeSkipped says why a bulk repair has left runs.
func writeSkipped(ctx context.Context, a *app.App, c *client.Client, p workflows.BulkProgress) {
	for _, left := range explain.WhyLeft(ctx, c, p) {
		fmt.Fprintln(a.Stderr, explain.Printable(left.Text))
	}
}
