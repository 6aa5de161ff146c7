package runs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// runsAtOnce is how many selected runs are changed at a time.
const runsAtOnce = 16

// runChange is a change of the runs that the arguments name: some by "run", all that match "filter", or
// the failures of a "group".
type runChange struct {
	verb, done, text string
	flag             string // of the command, for the note; empty: there is no note
	bulk             bool   // a group of failures gets a bulk repair
	harmful          bool
	do               func(c *client.Client, ctx context.Context, run client.RunID, note string) error // nil for a retry
	needless         func(client.Run) string                                                          // see explain.SkipIfNeedless
	already          func(client.Run) string                                                          // see explain.SkipIfDone
}

var runChanges = []runChange{
	{verb: "retry", bulk: true, done: "Retried", flag: "note", needless: explain.NeedsNoRetry,
		text: "The failed steps get all their attempts again. A paused run continues. A failed run continues as a new run that keeps its results and effect ids."},
	{verb: "retry-now", bulk: true, done: "Retried", needless: func(client.Run) string { return "no step waits for its next attempt" },
		text: "Steps that wait for their next attempt make it at once.",
		do: func(c *client.Client, ctx context.Context, run client.RunID, _ string) error {
			return c.RetryStep(ctx, run, 0)
		}},
	{verb: "dismiss", bulk: true, done: "Dismissed", flag: "note", do: (*client.Client).DismissRun, needless: explain.NeedsNoDismissal, already: explain.AlreadyDismissed,
		text: "A dismissed run no longer counts as an unresolved failure. It keeps its status, and a retry must accept that it overrules this."},
	{verb: "pause", done: "Paused", flag: "note", do: (*client.Client).PauseRun, already: explain.AlreadyPaused,
		text: "Running steps finish. No new step starts, and signals and timers wait until you resume."},
	{verb: "resume", done: "Resumed", flag: "note", do: (*client.Client).ResumeRun, already: explain.NotPaused,
		text: "A step with no attempts left is retried. For an at-most-once step that may have taken effect, use Retry."},
	{verb: "cancel", done: "Requested the cancellation of", flag: "reason", harmful: true, do: (*client.Client).CancelRun,
		text: "The workflow's code is asked to clean up and end. A paused run sees this when it is resumed."},
	{verb: "terminate", done: "Terminated", flag: "reason", harmful: true, do: (*client.Client).TerminateRun,
		text: "The end comes at once. The workflow's code cannot clean up or compensate."},
}

func addChanges(catalog *ui.Catalog) {
	var verbs []string
	for _, ch := range runChanges {
		catalog.AddAction(ui.Action{Name: "runs." + ch.verb, Label: ch.label(), Destructive: ch.harmful, Needs: needsOnRuns(core.Control), Ask: ch.ask, Command: ch.command, Do: ch.change})
		verbs = append(verbs, ch.verb)
	}
	retry := runChanges[0] // where it is the remedy, it has the accent colour
	catalog.AddAction(ui.Action{Name: "run.retry", Label: "Retry", Main: true, Needs: needsOnRuns(core.Control), Ask: retry.ask, Command: retry.command, Do: retry.change})
	catalog.AddAction(ui.Action{
		Name: "runs.matching", Label: "Change all matching runs", Needs: needsOnRuns(core.Control),
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{
				Title: "Change all matching runs", Submit: "Count them", Text: "Choose what to do with the runs that match " + a.Get("filter") + ". The next step counts them, and asks again.",
				Fields: []ui.Field{{Name: "verb", Label: "Change", Options: verbs, Value: verbs[0]}},
			}, nil
		},
		Command: func(a url.Values) string { return shell.Edri("workflow ls").Flag("filter", a.Get("filter")).String() },
		Do: func(_ *ui.Visit, a url.Values) (ui.Outcome, error) {
			if !slices.Contains(verbs, a.Get("verb")) {
				return ui.Outcome{}, event.Errorf(event.CodeInvalid, "change %q: must be one of %s", a.Get("verb"), strings.Join(verbs, ", "))
			}
			return ui.Outcome{Next: ui.Ask("runs."+a.Get("verb"), url.Values{"filter": {a.Get("filter")}})}, nil
		},
	})
	catalog.AddAction(ui.Action{Name: "runs.start", Label: "Start a run", Main: true, Needs: needsOnRuns(core.Start), Ask: askStart, Command: startCommand, Do: startRun})
}

func (ch runChange) label() string { return show.Sentence(strings.Replace(ch.verb, "-", " ", 1)) }

// needsOnRuns returns an action's Needs: a right on the workflow "type", or on some workflow.
func needsOnRuns(verb core.Verb) func(url.Values) []core.Right {
	return func(a url.Values) []core.Right { return ui.Rights(verb, core.Workflows, a.Get("type")) }
}

// selectedRuns returns the runs that the arguments name one by one.
func selectedRuns(a url.Values) (runs []client.RunID, err error) {
	for _, text := range a["run"] {
		run, err := ParseRef(text)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	if (len(runs) == 0) == (strings.TrimSpace(a.Get("filter")) == "") {
		return nil, event.Errorf(event.CodeInvalid, "select some runs, or give a filter")
	}
	return runs, nil
}

func (ch runChange) ask(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	if ch.isBulk(a) {
		return ch.askBulk(v, a)
	}
	runs, err := selectedRuns(a)
	if err != nil {
		return ui.Dialog{}, err
	}
	d := ui.Dialog{Title: ch.label() + ": " + show.Plural(len(runs), "run"), Text: ch.text, Harmful: ch.harmful}
	if ch.flag != "" {
		d.Fields = []ui.Field{ui.NoteField}
		d.Fields[0].Value = a.Get("note")
	}
	switch len(runs) {
	case 0:
		err = ch.askMatching(v, a, &d)
	case 1:
		d.Title = ch.label() + " " + runs[0].ID
		if ch.verb == "retry" {
			err = previewRetry(v, runs[0], &d)
		}
	default:
		var risks workflows.Risks
		err = risks.UnmarshalText([]byte(a.Get("risks")))
		d.Text = cmp.Or(a.Get("so-far"), d.Text)
		for kind := range risks.Kinds() {
			askRisk(&d, kind, show.Sentence(explain.RiskMeaning[kind])+".")
		}
	}
	if err == nil && len(runs) > 0 && ch.leavesWork() && !v.Confirms() {
		err = ch.previewUnfinished(v, runs, &d)
	}
	return d, err
}

func (ch runChange) command(a url.Values) string {
	if ch.isBulk(a) {
		b, _ := ch.bulkOf(a) // the action reports a wrong cut-off
		return explain.BulkCommand(b, a.Get("note"))
	}
	c := ui.WithFlags(shell.Edri("workflow "+strings.Replace(ch.verb, "-", " --", 1)), a, "filter", "cursor").Flag("accept", acceptedIn(a).String())
	runs := a["run"]
	if len(runs) > 1 {
		return "printf '%s\\0' " + shell.Words(runs...) + " | xargs -0 -n 1 " + c.Flag(ch.flag, a.Get("note")).String() + " --"
	}
	with, results := retryOf(a)
	return c.Args(runs...).Flag("repeat", with.Repeat...).Flag("result", results...).Flag(ch.flag, a.Get("note")).String()
}

func (ch runChange) change(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	if ch.isBulk(a) {
		return ch.startBulk(v, a)
	}
	runs, err := selectedRuns(a)
	if err != nil {
		return ui.Outcome{}, err
	}
	note := a.Get("note")
	switch {
	case len(runs) == 1 && ch.verb == "retry":
		with, _ := retryOf(a)
		next, err := explain.Retry(v.Ctx, v.Client, runs[0], with)
		if next.Number != 0 {
			return ui.Outcome{Text: runs[0].ID + " continues as a new run.", Go: Link(next)}, err
		}
		return ui.Outcome{Text: "Retried " + runs[0].ID + "."}, err
	case len(runs) == 1 && ch.verb == "cancel":
		resume, err := explain.Cancel(v.Ctx, v.Client, runs[0], note)
		if resume != "" {
			return ui.Outcome{Text: runs[0].ID + " was asked to end, but stays paused. Resume it, so that it cleans up and ends.", Next: ui.Ask("runs.resume", url.Values{"run": a["run"], "type": a["type"]})}, nil
		}
		return ui.Outcome{Text: ch.done + " " + runs[0].ID + "."}, err
	case len(runs) == 1:
		err := ch.changeOne(v, runs[0], note)
		if skipped, ok := errors.AsType[*explain.SkippedError](err); ok {
			return ui.Outcome{Text: runs[0].ID + " was not changed, because " + skipped.Why + "."}, nil
		}
		return ui.Outcome{Text: ch.done + " " + runs[0].ID + "."}, err
	}
	if ch.verb == "retry" {
		ch.do = func(c *client.Client, ctx context.Context, run client.RunID, note string) error {
			return explain.RetryOneOfMany(ctx, c, run, client.RunRetry{Note: note, Accept: acceptedIn(a)})
		}
	}
	var count runTally
	one := func(run client.RunID) {
		count.add(run, explain.SkipIfNeedless(v.Ctx, v.Client, run, ch.changeOne(v, run, note), ch.needless))
	}
	if len(runs) == 0 {
		return ch.changeMatching(v, a, &count, one)
	}
	for some := range slices.Chunk(runs, runsAtOnce) {
		var group sync.WaitGroup
		for _, run := range some {
			group.Go(func() { one(run) })
		}
		group.Wait()
	}
	return count.outcome(ch.done)
}

func (ch runChange) changeOne(v *ui.Visit, run client.RunID, note string) error {
	if err := explain.SkipIfDone(v.Ctx, v.Client, run, ch.already); err != nil {
		return err
	}
	return ch.do(v.Client, v.Ctx, run, note)
}

// Link returns the address of a run's page.
func Link(run client.RunID) string { return show.Link("run", "id", run.ID, "number", run.Number) }

func askStart(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	list, err := v.Client.Definitions(v.Ctx)
	choice := ui.Field{Name: "type", Label: "Workflow", Value: a.Get("type"), Required: true}
	for _, d := range list {
		if v.May(core.Start, core.Workflows, d.Name) {
			choice.Options = append(choice.Options, d.Name)
		}
	}
	return ui.Dialog{Title: "Start a run", Fields: []ui.Field{
		choice,
		{Name: "id", Label: "Id", Hint: "Empty for a new UUID. Only one run with an id is open at a time."},
		inputField,
		{Name: "attributes", Label: "Attributes", Hint: "NAME=VALUE, one on each line", Lines: 2},
	}}, err
}

var inputField = ui.Field{Name: "input", Label: "Input", Hint: "JSON; may be empty", Lines: 5}

func attributeLines(a url.Values) []string {
	return strings.FieldsFunc(a.Get("attributes"), func(r rune) bool { return r == '\n' || r == '\r' })
}

func startCommand(a url.Values) string {
	return shell.Edri("workflow start", a.Get("type")).Flag("id", a.Get("id")).Flag("input", oneLine(a.Get("input"))).
		Flag("attribute", attributeLines(a)...).String()
}

// oneLine returns JSON without its line breaks, and other text as it is.
func oneLine(text string) string {
	var compact bytes.Buffer
	if json.Compact(&compact, []byte(text)) != nil {
		return text
	}
	return compact.String()
}

func startRun(v *ui.Visit, a url.Values) (_ ui.Outcome, err error) {
	s := workflows.Start{Type: a.Get("type"), ID: cmp.Or(a.Get("id"), v.Once)}
	if s.Input, err = ui.JSONOf(a, "input"); err != nil {
		return ui.Outcome{}, err
	}
	texts := map[string]string{}
	for _, line := range attributeLines(a) {
		name, value, ok := strings.Cut(line, "=")
		if !ok {
			return ui.Outcome{}, event.Errorf(event.CodeInvalid, "attribute %q: must be NAME=VALUE", line)
		}
		texts[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	if s.Attributes, err = explain.DeclaredAttributes(v.Ctx, v.Client, s.Type, texts); err != nil {
		return ui.Outcome{}, err
	}
	r, repeated, err := v.CommitOnce(client.StartRunOp(s))
	done := ui.Outcome{Text: "Started " + s.ID + ".", Go: Link(client.RunID{ID: s.ID, Number: r.Run})}
	if repeated {
		done.Go = show.Link("run", "id", s.ID)
	}
	return done, err
}
