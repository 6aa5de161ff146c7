package workflow

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// Command returns the command `edri workflow`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "workflow",
		Aliases: []string{"workflows", "wf"},
		Short:   "Start, inspect and control workflow runs",
		Long: `Start, inspect and control workflow runs.

For the argument RUN, give a run id to select the latest run with that id, or ID/NUMBER to
select one specific run. An argument such as order/7 can mean either: it selects the run
whose id is "order/7" if that run exists, and otherwise run number 7 of "order".`,
	}
	a.Group(cmd)
	cli.AddTask(cmd, "Start and inspect runs",
		startCommand(a), listCommand(a), showCommand(a), waitCommand(a), outputCommand(a), historyCommand(a))
	cli.AddTask(cmd, "Control a run",
		signalCommand(a), queryCommand(a), updateCommand(a), pauseCommand(a), resumeCommand(a), cancelCommand(a), terminateCommand(a))
	cli.AddTask(cmd, "Repair failures",
		failuresCommand(a), retryCommand(a), retryAllCommand(a), dismissCommand(a), dismissAllCommand(a), stopRepairCommand(a),
		completeCommand(a), resetCommand(a))
	cli.AddTask(cmd, "Deploy new code",
		checkCommand(a), answerCommand(a), versionsCommand(a), definitionsCommand(a))
	cli.AddTask(cmd, cli.RareTask,
		removeCommand(a), dismissForgottenCommand(a), hostCommand(a), testServerCommand(a), conformCommand(a))
	acceptWhere(cmd)
	return cmd
}

// runJSON is a run as JSON.
type runJSON struct {
	ID          string                 `json:"id"`
	Number      uint64                 `json:"number,string"`
	Type        string                 `json:"type"`
	Version     uint32                 `json:"version"`
	Status      workflows.Status       `json:"status"`
	Paused      bool                   `json:"paused,omitempty"`
	PausedBy    string                 `json:"paused_by,omitempty"`
	CanceledBy  string                 `json:"canceled_by,omitempty"`
	Note        string                 `json:"note,omitempty"`
	Started     time.Time              `json:"started"`
	Ended       *time.Time             `json:"ended,omitempty"`
	Advance     uint64                 `json:"advance,string"`
	Events      uint64                 `json:"events,string"`
	Attributes  map[string]any         `json:"attributes,omitempty"`
	Memo        json.RawMessage        `json:"memo,omitempty"`
	Correlation string                 `json:"correlation,omitempty"`
	Result      json.RawMessage        `json:"result,omitempty"`
	Error       *workflows.Error       `json:"error,omitempty"`
	Parent      string                 `json:"parent,omitempty"`
	Scheduled   *time.Time             `json:"scheduled_for,omitempty"`
	First       uint64                 `json:"first,omitempty,string"`
	Next        uint64                 `json:"next,omitempty,string"`
	Unread      uint64                 `json:"unread,omitempty,string"`
	Busy        bool                   `json:"busy,omitempty"`
	Worker      string                 `json:"worker,omitempty"`
	Open        []explain.OpenItemJSON `json:"open,omitempty"`
	Workers     *int                   `json:"workers,omitempty"` // that have its code
	Signals     []string               `json:"awaited_signals,omitempty"`
	Defaults    string                 `json:"defaults,omitempty"`
	Fault       string                 `json:"fault,omitempty"`
	Failing     *explain.FailingJSON   `json:"failing,omitempty"`
	Queued      bool                   `json:"queued,omitempty"`
	Permits     []permitJSON           `json:"permits,omitempty"`
	Unfinished  []workflows.Unfinished `json:"unfinished,omitempty"`
}

type permitJSON struct {
	Queue    string    `json:"queue"`
	Key      string    `json:"key,omitempty"`
	Priority int       `json:"priority"`
	Seq      uint64    `json:"seq,omitempty"`
	Since    time.Time `json:"since"`
	Held     bool      `json:"held"`
	Why      string    `json:"why,omitempty"`
}

func newRunJSON(r client.Run) runJSON {
	j := runJSON{
		ID: r.ID, Number: r.Number, Type: r.Type, Version: r.Version, Status: r.Status, Paused: r.Paused, Note: r.Note,
		PausedBy: r.PausedBy, CanceledBy: r.CanceledBy, Defaults: r.Defaults,
		Started: r.Started, Ended: output.TimeOrNil(r.Ended), Advance: r.Advance, Events: r.Events, Attributes: r.Attributes,
		Memo: r.Memo, Correlation: r.Correlation, Result: r.Result, Error: r.Err, Parent: r.Parent, Scheduled: output.TimeOrNil(r.ScheduledFor), First: r.First,
		Next: r.Next, Unread: r.Unread, Busy: r.Busy, Worker: r.Worker, Workers: r.Workers, Signals: r.Signals,
		Failing: (*explain.FailingJSON)(r.Failing), Fault: r.Fault, Queued: r.Queued, Open: explain.OpenItemsJSON(r), Unfinished: r.Unfinished,
	}
	for _, p := range r.Permits {
		j.Permits = append(j.Permits, permitJSON(p))
	}
	return j
}

// runAt returns the run that an argument names. Whether an id that ends in a number is meant
// as it stands is asked.
func runAt(ctx context.Context, c *client.Client, text string) (client.RunID, error) {
	id, digits, ok := cutLast(text, "/")
	number, err := strconv.ParseUint(digits, 10, 64)
	if !ok || err != nil || number == 0 {
		return client.RunID{ID: text}, nil
	}
	_, err = c.Run(ctx, client.RunID{ID: text}, client.Linearizable)
	if event.CodeOf(err) == event.CodeNotFound {
		return client.RunID{ID: id, Number: number}, nil
	}
	return client.RunID{ID: text}, err
}

func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i > 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// withRun calls f with a client and the run that an argument names. f has no time limit but
// its own.
func withRun(ctx context.Context, a *app.App, text string, f func(context.Context, *client.Client, client.RunID) error) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	run, err := runAt(ctx, c, text)
	if err != nil {
		return err
	}
	return f(ctx, c, run)
}

// RunFailedError is the error of a run that was waited for and did not complete.
type RunFailedError struct{ outcome client.RunOutcome }

func (e *RunFailedError) Error() string {
	o := e.outcome
	if o.Err == nil {
		return fmt.Sprintf("run %s: %s", explain.RunName(o.Run), o.Status)
	}
	return fmt.Sprintf("run %s: %s: %s", explain.RunName(o.Run), o.Status, gist.Error(o.Err.Error()))
}

// outcomeJSON is how a run ended, as JSON.
type outcomeJSON struct {
	ID     string           `json:"id"`
	Number uint64           `json:"number,string"`
	Status workflows.Status `json:"status"`
	Result json.RawMessage  `json:"result,omitempty"`
	Error  *workflows.Error `json:"error,omitempty"`
}

// writeOutcome writes how a run ended: its result for people, all for programs. One that did
// not complete is an error too.
func writeOutcome(a *app.App, o client.RunOutcome) error {
	switch {
	case a.Output != output.Text:
		if err := a.WriteJSON(outcomeJSON{o.Run.ID, o.Run.Number, o.Status, o.Result, o.Err}); err != nil {
			return err
		}
	case len(o.Result) > 0:
		if _, err := fmt.Fprintln(a.Stdout, output.ShownData(o.Result)); err != nil {
			return output.WrapWrite(err)
		}
	}
	if o.Status != workflows.Completed {
		return &RunFailedError{o}
	}
	return nil
}

// writeAnswer writes the result of a query or an update.
func writeAnswer(a *app.App, result []byte) error {
	if len(result) == 0 {
		result = []byte("null")
	}
	if a.Output == output.Text {
		_, err := fmt.Fprintln(a.Stdout, output.ShownData(result))
		return output.WrapWrite(err)
	}
	return a.WriteJSON(json.RawMessage(result))
}

// writeRunChanged writes the change that was made to a run.
func writeRunChanged(a *app.App, run client.RunID, done string) error {
	if a.Output != output.Text {
		return a.WriteJSON(changedJSON{ID: run.ID, Number: run.Number, Done: done})
	}
	name := explain.Printable(run.ID)
	if run.Number != 0 {
		name = explain.RunName(run)
	}
	_, err := fmt.Fprintf(a.Stdout, "run %s %s\n", name, done)
	return output.WrapWrite(err)
}

type changedJSON struct {
	ID      string          `json:"id"`
	Number  uint64          `json:"number,omitempty,string"`
	Done    string          `json:"done,omitempty"`
	Skipped string          `json:"skipped,omitempty"` // why the run needs no change
	Error   string          `json:"error,omitempty"`
	Risks   workflows.Risks `json:"risks,omitempty"` // for which it was skipped
	// Refused says that a skipped run needs the repair, but the cluster refuses it.
	Refused bool `json:"refused,omitempty"`

	advice string // see explain.SkippedError
}

func definitionsCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "definitions",
		Short:   "List the registered workflows",
		Example: `  edri workflow definitions`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				list, err := c.Definitions(ctx)
				if err != nil {
					return err
				}
				return writeDefinitions(a, list)
			})
		}),
	}
}

func writeDefinitions(a *app.App, list []workflows.Definition) error {
	out := output.NewListWriter(a.Stdout, a.Output)
	if a.Output == output.Text && len(list) > 0 {
		out.Heading("%-24s  %7s  %18s  %s", "NAME", "VERSION", "KEEPS", "ATTRIBUTES")
	}
	for _, d := range list {
		keeps := cmp.Or(d.RetentionAge, 7*24*time.Hour)
		var attributes []string
		for _, name := range slices.Sorted(maps.Keys(d.Attributes)) {
			attributes = append(attributes, fmt.Sprintf("%s (%s)", name, d.Attributes[name]))
		}
		err := out.Item(
			func(b []byte) ([]byte, error) {
				return fmt.Appendf(b, "%-24s  %7d  %18s  %s", explain.Printable(d.Name), d.Version, keepsText(keeps, d.RetentionCount), strings.Join(attributes, ", ")), nil
			},
			func(b []byte) ([]byte, error) {
				return output.AppendJSONLine(b, definitionJSON{d.Name, d.Version, d.Description, d.Attributes, keeps.String(), d.RetentionCount})
			},
		)
		if err != nil {
			return err
		}
	}
	return out.Close()
}

// keepsText is how long runs are known after their end, and how many of them.
func keepsText(age time.Duration, count uint64) string {
	if count == 0 {
		return event.FormatDays(age)
	}
	return fmt.Sprintf("%s, %s", event.FormatDays(age), plural.Count(count, "run"))
}

type definitionJSON struct {
	Name           string                             `json:"name"`
	Version        uint32                             `json:"version"`
	Description    string                             `json:"description,omitempty"`
	Attributes     map[string]workflows.AttributeType `json:"attributes,omitempty"`
	RetentionAge   string                             `json:"retention_age"`
	RetentionCount uint64                             `json:"retention_count,omitempty,string"`
}
