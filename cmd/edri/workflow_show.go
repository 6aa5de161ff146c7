package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func (a *app) workflowShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show RUN",
		Short: "Show a run's status and timeline",
		Long: `Show a run's status and timeline. The timeline has steps, timers, requests, children,
events, signals and updates, with their attempts, start times and durations. The output
also says why a run is waiting or paused, and suggests commands for a paused run.

JSON output has the run and its pause. For the history, use 'edri workflow history'.`,
		Example: `  edri workflow show order-7`,
		Args:    cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				run, err := runAt(ctx, c, args[0])
				if err != nil {
					return err
				}
				r, err := c.Run(ctx, run, client.Linearizable)
				if err != nil {
					return err
				}
				return a.writeRun(ctx, c, r)
			})
		}),
	}
}

// writeRun writes a run. Its history is read for people, and for programs where it says why
// the run is paused.
func (a *app) writeRun(ctx context.Context, c *client.Client, r client.Run) error {
	t := newTimeline(r, time.Now())
	if a.output == outputText || r.Paused {
		for e, err := range c.History(ctx, r.ID, r.History) {
			if err != nil {
				return err
			}
			t.add(&e)
		}
	}
	if a.output != outputText {
		return a.writeJSON(pausedRunJSON{newRunJSON(r), t.pause})
	}
	if lacksWorker(r) && r.Events == 1 { // its code has recorded nothing
		list, err := c.WorkflowVersions(ctx, r.Type)
		if err != nil {
			return err
		}
		t.movesTo = servedVersion(list)
	}
	_, err := a.stdout.Write(renderRun(r, t))
	return wrapWrite(err)
}

// lacksWorker reports whether a run waits for a worker that nobody has started.
func lacksWorker(r client.Run) bool {
	return r.Status == workflows.Running && !r.Paused && r.Workers != nil && *r.Workers == 0
}

// servedVersion returns the version of a workflow that has workers: that of new runs, else the
// newest; 0: no version has any.
func servedVersion(list []client.WorkflowVersions) uint32 {
	var served uint32
	for _, w := range list {
		for _, v := range w.Versions {
			if v.Workers > 0 && (v.Version == w.NewRuns || served == 0) {
				served = v.Version
			}
		}
	}
	return served
}

// longHistory is from how many events on a run should continue as new.
const longHistory = 10_000

// renderRun draws a run: its head, its timeline, and the things that it waits for.
func renderRun(r client.Run, t *timeline) []byte {
	var out bytes.Buffer
	writeRunHead(&out, r, t)
	if len(t.items) > 0 {
		out.WriteByte('\n')
		t.write(&out)
	}
	if r.Status == workflows.Running && r.Busy && !r.Paused && r.Worker != "" && !t.stepUnderway() {
		fmt.Fprintf(&out, "\nat work  worker %s, since %s: a step shows once something of it is recorded\n",
			printable(r.Worker), shortDuration(t.now.Sub(t.last)))
	}
	if t.pause != nil && r.Paused {
		writePause(&out, r, t.pause)
	}
	if r.Status == workflows.Failed && r.Next == 0 && t.stepFailed() {
		fmt.Fprintf(&out, "\nnext  run only the failed steps again: edri workflow retry %s\n", shellWord(r.ID))
	}
	if len(r.Open) > 0 || len(r.Signals) > 0 || waitsForInput(r) {
		out.WriteString("\nwaits for\n")
		writeOpen(&out, r, t)
	}
	return untrailed(out.Bytes())
}

// waitsForInput reports whether a run is at rest until someone sends it something: that its code
// waits for a signal is no record, but all else that would wake it is open.
func waitsForInput(r client.Run) bool {
	if r.Status != workflows.Running || r.Paused || r.Busy || r.Unread > 0 {
		return false
	}
	return !slices.ContainsFunc(r.Open, func(o client.OpenItem) bool { return o.Kind != "timeout" })
}

// untrailed removes the blanks with which tables fill their last columns.
func untrailed(b []byte) []byte {
	lines := bytes.Split(b, []byte{'\n'})
	for i := range lines {
		lines[i] = bytes.TrimRight(lines[i], " ")
	}
	return bytes.Join(lines, []byte{'\n'})
}

func writeRunHead(out *bytes.Buffer, r client.Run, t *timeline) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	row := func(name, value string) {
		if value != "" {
			fmt.Fprintf(table, "%s\t%s\n", name, printable(value))
		}
	}
	row("run", fmt.Sprintf("%s/%d", r.ID, r.Number))
	row("workflow", fmt.Sprintf("%s, version %d", r.Type, r.Version))
	status := statusText(r)
	if r.Status == workflows.Running && !r.Paused {
		switch {
		case r.Busy && r.Worker == "":
			status += ", waits for a worker"
		case r.Busy:
			status += ", at work"
		}
	}
	row("status", status)
	row("note", r.Note)
	row("started", formatTime(r.Started))
	if !r.Ended.IsZero() {
		row("ended", formatTime(r.Ended))
	}
	took := shortDuration(t.end.Sub(r.Started))
	if t.begin.Before(r.Started) {
		took += fmt.Sprintf(", and %s before it was reset, from which the timeline counts", shortDuration(r.Started.Sub(t.begin)))
	}
	row("took", took)
	for _, name := range sortedKeys(r.Attributes) {
		row(name, fmt.Sprint(r.Attributes[name]))
	}
	if len(r.Memo) > 0 {
		row("memo", preview(r.Memo))
	}
	if r.Correlation != r.ID {
		row("correlation", r.Correlation)
	}
	row("parent", r.Parent)
	if !r.ScheduledFor.IsZero() {
		row("scheduled for", formatTime(r.ScheduledFor))
	}
	if r.First != 0 {
		row("first of its chain", fmt.Sprint(r.First))
	}
	if r.Next != 0 {
		row("goes on as", fmt.Sprint(r.Next))
	}
	row("worker", r.Worker)
	if lacksWorker(r) {
		how := "the run goes on when one is started"
		if t.movesTo != 0 {
			how += fmt.Sprintf("; to let it begin with version %d: edri workflow versions %s --move %d --to %d",
				t.movesTo, shellWord(r.Type), r.Version, t.movesTo)
		}
		row("worker", fmt.Sprintf("none has version %d of %s: %s", r.Version, r.Type, how))
	}
	row("events", fmt.Sprintf("%d in %s", r.Events, event.FormatCount(r.Advance, "commit")))
	if r.Events >= longHistory {
		row("", "the history is long (the limit is 50,000 events): use continue-as-new")
	}
	if r.Unread > 0 {
		row("has not taken", event.FormatCount(r.Unread, "entry", "entries")+" (signals, updates, answers) that have come")
	}
	if len(r.Result) > 0 {
		row("result", preview(r.Result))
	}
	if r.Err != nil {
		row("error", r.Err.Error())
		row("details", errorDetails(r.Err))
	}
	_ = table.Flush() // into memory
}

// errorDetails are the details that the code added to an error, on one line. It leaves out those
// of a timeout, which repeat its message, and those of a panic, which are a stack.
func errorDetails(e *workflows.Error) string {
	if len(e.Details) == 0 || e.Type == workflows.ErrorTimeout || e.Type == workflows.ErrorPanic {
		return ""
	}
	return preview(e.Details)
}

func writeOpen(out *bytes.Buffer, r client.Run, t *timeline) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, o := range r.Open {
		what := o.What
		if i, ok := t.bySeq[o.Seq]; ok && o.Seq != 0 {
			what = t.items[i].wanted(what)
		}
		due := ""
		if !o.Due.IsZero() {
			due = fmt.Sprintf("due %s, in %s", formatTime(o.Due), shortDuration(max(o.Due.Sub(t.now), 0)))
		}
		seq := ""
		if o.Seq != 0 {
			seq = fmt.Sprint(o.Seq)
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\t%s\n", o.Kind, seq, printable(what), due)
	}
	for _, name := range r.Signals {
		fmt.Fprintf(table, "  signal\t\t%s\t\n", printable(name))
	}
	if waitsForInput(r) && len(r.Signals) == 0 {
		fmt.Fprintln(table, "  a signal or an update")
	}
	_ = table.Flush() // into memory
}
