package workflow

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show RUN",
		Short: "Show a run's status and timeline",
		Long: `Show a run's status and timeline. The timeline has steps, timers, requests, children,
events, signals and updates, with their attempts, start times and durations. The output
also says why a run is waiting or paused, and suggests commands for a paused run.

A step appears in the timeline only after one of its attempts has ended or reported
progress details. An at-most-once step appears as soon as it begins. If the run was
created by a reset, the timeline begins with the history copied from the previous run. The
output uses these labels:

  at work                   the run's worker, and the time since the last record
  worker                    no worker has this version
  waits for                 open timers, requests, events, children and signals
  a signal or an update     the code waits for a condition, as in Await
  taken, has not taken      whether signals and other inputs have reached the code
  unread                    the code has not asked for this signal; check its name
  unfinished, asked again   the item was in progress when the run ended or was reset

The JSON output describes the run and, if the run is paused, the reason. For the history,
use 'edri workflow history'.`,
		Example: `  edri workflow show order-7`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				run, err := runAt(ctx, c, args[0])
				if err != nil {
					return err
				}
				r, err := c.Run(ctx, run, client.Linearizable)
				if err != nil {
					return err
				}
				return writeRun(ctx, a, c, r)
			})
		}),
	}
}

// pausedRunJSON is a run as JSON, and why it is paused.
type pausedRunJSON struct {
	runJSON
	Pause *explain.Pause `json:"pause,omitempty"`
}

// writeRun writes a run. Its history is read for people, and for programs where it says why
// the run is paused.
func writeRun(ctx context.Context, a *app.App, c *client.Client, r client.Run) error {
	t := explain.NewTimeline(r, time.Now())
	if a.Output == output.Text || r.Paused {
		var err error
		if t, err = explain.ReadTimeline(ctx, c, r); err != nil {
			return err
		}
	}
	if a.Output != output.Text {
		return a.WriteJSON(pausedRunJSON{newRunJSON(r), t.Pause})
	}
	var movesTo uint32
	if explain.LacksWorker(r) && r.Events == 1 { // its code has recorded nothing
		list, err := c.WorkflowVersions(ctx, r.Type)
		if err != nil {
			return err
		}
		movesTo = explain.ServedVersion(list)
	}
	if explain.LacksWorker(r) {
		defer a.WarnOfMissingPermissions(ctx, c, "workflow", r.Type)
	}
	out := bytes.NewBuffer(renderRun(r, t, movesTo, func(d *explain.Diagnosis) { d.AskGate(ctx, c, r) }))
	writeRetryAdvice(out, r, explain.AdviseRetry(ctx, c, r))
	_, err := out.WriteTo(a.Stdout)
	return output.WrapWrite(err)
}

// longHistory is from how many events on a run should continue as new.
const longHistory = 10_000

// renderRun draws a run: its head, its timeline, and the things that it waits for. movesTo is a
// version with workers that the run can begin with, or 0. correct may change the advice for a paused run.
func renderRun(r client.Run, t *explain.Timeline, movesTo uint32, correct ...func(*explain.Diagnosis)) []byte {
	var out bytes.Buffer
	writeRunHead(&out, r, t, movesTo)
	if len(t.Items) > 0 {
		out.WriteByte('\n')
		writeTimeline(&out, t)
	}
	if r.Status == workflows.Running && r.Busy && !r.Paused && r.Worker != "" && !t.StepUnderway() {
		fmt.Fprintf(&out, "\nat work  worker %s, since %s: a step shows once something of it is recorded\n",
			explain.Printable(r.Worker), explain.ShortDuration(t.Now.Sub(t.Last)))
	}
	if r.Status != workflows.Completed {
		writeStepStack(&out, t)
	}
	if t.Pause != nil && r.Paused {
		d := t.Pause.Diagnose(r)
		for _, f := range correct {
			f(&d)
		}
		writePause(&out, d)
	}
	if len(t.Waits(r)) > 0 || explain.WaitsForInput(r) {
		out.WriteString("\nwaits for\n")
		writeWaits(&out, r, t)
	}
	return untrailed(out.Bytes())
}

// writeStepStack writes where the last step with a stack has failed.
func writeStepStack(out *bytes.Buffer, t *explain.Timeline) {
	for _, item := range slices.Backward(t.Items) {
		frames := item.Frames()
		if len(frames) == 0 {
			continue
		}
		fmt.Fprintf(out, "\nstep %s failed in\n", explain.Printable(item.Name))
		for _, line := range frames {
			fmt.Fprintf(out, "  %s\n", explain.Printable(line))
		}
		return
	}
}

// untrailed removes the blanks with which tables fill their last columns.
func untrailed(b []byte) []byte {
	lines := bytes.Split(b, []byte{'\n'})
	for i := range lines {
		lines[i] = bytes.TrimRight(lines[i], " ")
	}
	return bytes.Join(lines, []byte{'\n'})
}

func writeRunHead(out *bytes.Buffer, r client.Run, t *explain.Timeline, movesTo uint32) {
	table := output.NewTable(out)
	row := output.RowWriter(table)
	row("run", fmt.Sprintf("%s/%d", r.ID, r.Number))
	row("workflow", fmt.Sprintf("%s, version %d", r.Type, r.Version))
	if r.Defaults != "" {
		row("defaults", r.Defaults)
	}
	status := explain.RunState(r)
	if r.Status == workflows.Running && !r.Paused {
		switch {
		case r.Busy && r.Worker == "":
			status += ", waits for a worker"
		case r.Busy:
			status += ", at work"
		}
	}
	row("status", status)
	for _, p := range r.Permits {
		if p.Held && p.Seq == 0 {
			row("permit", explain.Permit(p))
		}
	}
	row("note", explain.RunNote(r))
	row("paused by", r.PausedBy)
	row("canceled by", r.CanceledBy)
	row("started", explain.Time(r.Started))
	if !r.Ended.IsZero() {
		row("ended", explain.Time(r.Ended))
	}
	took := explain.ShortDuration(t.End.Sub(r.Started))
	if t.Begin.Before(r.Started) {
		took += fmt.Sprintf(", and %s before it was reset, from which the timeline counts", explain.ShortDuration(r.Started.Sub(t.Begin)))
	}
	row("took", took)
	for _, name := range slices.Sorted(maps.Keys(r.Attributes)) {
		row(name, fmt.Sprint(r.Attributes[name]))
	}
	if len(r.Memo) > 0 {
		row("memo", explain.Preview(r.Memo))
	}
	if r.Correlation != r.ID {
		row("correlation", r.Correlation)
	}
	row("parent", r.Parent)
	if !r.ScheduledFor.IsZero() {
		row("scheduled for", explain.Time(r.ScheduledFor))
	}
	if r.First != 0 {
		row("first of its chain", fmt.Sprint(r.First))
	}
	if r.Next != 0 {
		row("goes on as", fmt.Sprint(r.Next))
	}
	row("worker", r.Worker)
	if explain.LacksWorker(r) {
		how := "the run goes on when one is started"
		if movesTo != 0 {
			how += fmt.Sprintf("; to let it begin with version %d: %s",
				movesTo, shell.Edri("workflow versions", r.Type).Flag("move", fmt.Sprint(r.Version)).Flag("to", fmt.Sprint(movesTo)))
		}
		row("worker", fmt.Sprintf("none has version %d of %s: %s", r.Version, r.Type, how))
	}
	row("events", fmt.Sprintf("%d in %s", r.Events, plural.Count(r.Advance, "commit")))
	if r.Events >= longHistory {
		row("", "the history is long (the limit is 50,000 events): use continue-as-new")
	}
	if r.Unread > 0 {
		row("has not taken", plural.Count(r.Unread, "entry", "entries")+" (signals, updates, answers) that have come")
	}
	for _, group := range workflows.GroupUnfinished(r.Unfinished) {
		for _, u := range group.Work {
			if r.Status == workflows.Running {
				row("if terminated", u.String())
			} else {
				row("unfinished", u.String()+" ("+group.Name+")")
			}
		}
		if r.Status != workflows.Running {
			row("", group.Advice)
		}
	}
	if len(r.Result) > 0 {
		row("result", explain.Preview(r.Result))
	}
	if r.Err != nil {
		row("error", gist.Error(r.Err.Error()))
		row("details", explain.ErrorDetails(r.Err))
	}
	_ = table.Flush() // into memory
}

func writeWaits(out *bytes.Buffer, r client.Run, t *explain.Timeline) {
	table := output.NewTable(out)
	for _, w := range t.Waits(r) {
		due := ""
		if !w.Due.IsZero() {
			due = fmt.Sprintf("due %s, in %s", explain.Time(w.Due), explain.ShortDuration(max(w.Due.Sub(t.Now), 0)))
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\t%s\n", w.Kind, unlessZero(w.Seq), explain.Printable(w.What), due)
	}
	if explain.WaitsForInput(r) && len(r.Signals) == 0 {
		fmt.Fprintln(table, "  a signal or an update")
	}
	_ = table.Flush() // into memory
}

// writePause writes why a run is paused, and how it can go on.
func writePause(out *bytes.Buffer, d explain.Diagnosis) {
	out.WriteString("\npaused\n")
	table := output.NewTable(out)
	for _, f := range d.Facts {
		fmt.Fprintf(table, "  %s\t%s\n", f.Name, explain.Printable(f.Value))
	}
	for i, line := range d.Next {
		fmt.Fprintf(table, "  %s\t%s\n", []string{"next", ""}[min(i, 1)], explain.Printable(line))
	}
	_ = table.Flush() // into memory
}
