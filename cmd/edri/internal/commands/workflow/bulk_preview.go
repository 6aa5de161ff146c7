package workflow

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// cutoffFlag is the value of --cutoff.
type cutoffFlag struct{ *workflows.BulkCutoff }

func (f cutoffFlag) Type() string { return "string" }

func (f cutoffFlag) Set(text string) error {
	if text == "" { // as from an unset variable of a script, which must not select all runs
		return event.Errorf(event.CodeInvalid, "must not be empty")
	}
	return f.UnmarshalText([]byte(text))
}

// previewBulk prints what a bulk repair would do, and the command that repairs exactly these runs.
func previewBulk(ctx context.Context, a *app.App, c *client.Client, b workflows.BulkRepair, note string) error {
	p, err := c.PreviewBulkRepair(ctx, b)
	if err != nil {
		return err
	}
	if a.Output != output.Text {
		return a.WriteJSON(p)
	}
	var text strings.Builder
	line := func(format string, args ...any) {
		text.WriteString(explain.Printable(fmt.Sprintf(format, args...)) + "\n")
	}
	line("%s selected. Nothing was changed.", plural.Count(p.Runs, "run is", "runs are"))
	for _, fact := range explain.BulkFacts(b, p) {
		line("%s", fact.Text)
	}
	if len(p.Unfinished) > 0 {
		line("%s", explain.DismissalLeavesWork)
	}
	for _, step := range p.Steps {
		key := "the same idempotency key"
		if step.NewID {
			key = "a new idempotency key, so its work is done again"
		}
		line("Step %s would run again in %s, with %s.", step.Name, plural.Count(step.Runs, "run"), key)
	}
	var unaccepted workflows.Risks
	for _, risk := range p.Risks {
		line("%s the risk %s. For example: %s.", plural.Count(risk.Runs, "run has", "runs have"), risk.Example.Kind, risk.Example.Why)
		unaccepted |= risk.Example.Kind &^ b.Accept
	}
	if p.Skipped > 0 {
		line("%s would be skipped, unless you add --accept %s.", plural.Count(p.Skipped, "run"), unaccepted)
	}
	if p.Runs > 0 {
		b.Cutoff = p.Cutoff
		line("For exactly these runs: %s", explain.BulkCommand(b, note))
	}
	if p.Skipped > 0 {
		b.Accept |= unaccepted
		line("If the risks are right for all of them: %s", explain.BulkCommand(b, note))
	}
	_, err = io.WriteString(a.Stdout, text.String())
	return err
}

// warnOfUnfinished names the work that a bulk dismissal is about to leave undone.
func warnOfUnfinished(ctx context.Context, a *app.App, c *client.Client, b workflows.BulkRepair) {
	p, _ := c.PreviewBulkRepair(ctx, b) // the repair itself reports any error
	for _, fact := range explain.UnfinishedFacts(p.Unfinished) {
		a.WarnOperator(fact.Text + " " + explain.DismissalLeavesWork)
	}
}
