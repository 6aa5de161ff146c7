package runs

import (
	"cmp"
	"errors"
	"net/url"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func addRunActions(catalog *ui.Catalog) {
	catalog.AddAction(ui.Action{
		Name: "run.signal", Label: "Signal", Needs: needsOnRuns(core.Signal),
		Ask:     askMessage("Send a signal", "The run gets it once, even if it is paused or has no worker now."),
		Command: messageCommand("signal"),
		Do: sendMessage(func(v *ui.Visit, run client.RunID, name string, input []byte) (ui.Outcome, error) {
			_, _, err := v.CommitOnce(client.SignalRunOp(run, workflows.Signal{Name: name, Input: input}))
			return ui.Outcome{Text: run.ID + " has the signal " + name + "."}, err
		}),
	})
	catalog.AddAction(ui.Action{
		Name: "run.update", Label: "Update", Needs: needsOnRuns(core.Signal),
		Ask:     askMessage("Send an update", "The workflow's code checks the update, changes the run, and answers."),
		Command: messageCommand("update"),
		Do: sendMessage(func(v *ui.Visit, run client.RunID, name string, input []byte) (ui.Outcome, error) {
			return answerOf(v.Client.UpdateRun(v.Ctx, run, v.Once, name, input))
		}),
	})
	catalog.AddAction(ui.Action{
		Name: "run.query", Label: "Query", Needs: needsOnRuns(core.Read),
		Ask:     askMessage("Query the run", "The workflow's code answers. A query changes nothing."),
		Command: messageCommand("query"),
		Do: sendMessage(func(v *ui.Visit, run client.RunID, name string, input []byte) (ui.Outcome, error) {
			return answerOf(v.Client.QueryExactRun(v.Ctx, run, name, input))
		}),
	})
	catalog.AddAction(ui.Action{
		Name: "run.retry-now", Label: "Retry now", Main: true, Needs: needsOnRuns(core.Control),
		Command: func(a url.Values) string {
			return onRun("retry", a).Switch("now", true).Flag("seq", a.Get("seq")).String()
		},
		Do: onStep(func(v *ui.Visit, _ url.Values, run client.RunID, seq uint64) (ui.Outcome, error) {
			return ui.Outcome{Text: "The step's next attempt begins now."}, v.Client.RetryStep(v.Ctx, run, seq)
		}),
	})
	catalog.AddAction(ui.Action{Name: "run.complete", Label: "Give it a result", Needs: needsOnRuns(core.Control), Ask: askCompletion, Command: completionCommand, Do: onStep(completeStep)})
	catalog.AddAction(ui.Action{Name: "run.reset", Label: "Reset to here", Destructive: true, Needs: needsOnRuns(core.Control), Ask: askReset, Command: resetCommand, Do: onStep(resetRun)})
}

// onRun returns a command on the argument "run".
func onRun(verb string, a url.Values) shell.Command {
	return shell.Edri("workflow "+verb, a.Get("run"))
}

// onStep returns an action's Do, which reads the arguments "run" and "seq" for do.
func onStep(do func(v *ui.Visit, a url.Values, run client.RunID, seq uint64) (ui.Outcome, error)) func(*ui.Visit, url.Values) (ui.Outcome, error) {
	return func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
		run, err := ParseRef(a.Get("run"))
		if err != nil {
			return ui.Outcome{}, err
		}
		seq, err := ui.NumberOf(a, "seq")
		if err != nil {
			return ui.Outcome{}, err
		}
		return do(v, a, run, seq)
	}
}

func askMessage(title, text string) func(*ui.Visit, url.Values) (ui.Dialog, error) {
	return func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
		return ui.Dialog{Title: title, Text: text, Fields: []ui.Field{{Name: "name", Label: "Name", Value: a.Get("name"), Required: true}, inputField}}, nil
	}
}

func messageCommand(verb string) func(url.Values) string {
	return func(a url.Values) string {
		return onRun(verb, a).Args(cmp.Or(a.Get("name"), "NAME")).Flag("input", oneLine(a.Get("input"))).String()
	}
}

func sendMessage(send func(v *ui.Visit, run client.RunID, name string, input []byte) (ui.Outcome, error)) func(*ui.Visit, url.Values) (ui.Outcome, error) {
	return onStep(func(v *ui.Visit, a url.Values, run client.RunID, _ uint64) (ui.Outcome, error) {
		input, err := ui.JSONOf(a, "input")
		if err != nil {
			return ui.Outcome{}, err
		}
		return send(v, run, a.Get("name"), input)
	})
}

// answerOf is the outcome of a query or an update.
func answerOf(result []byte, err error) (ui.Outcome, error) {
	if refusal, ok := errors.AsType[*workflows.Error](err); ok {
		return ui.Outcome{}, event.Errorf(event.CodeCheckFailed, "the workflow's code answered with an error: %s %s", refusal.Error(), explain.ErrorDetails(refusal))
	}
	if len(result) == 0 {
		result = []byte("null")
	}
	return ui.Outcome{Text: "The run has answered.", Data: result}, err
}

func askCompletion(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
	d := ui.Dialog{
		Title: "Complete the step " + a.Get("step"), Harmful: true,
		Text: "The workflow continues as if the step had returned your result or your error. A running attempt is stopped.",
		Fields: []ui.Field{
			{Name: "result", Label: "Result", Hint: "JSON of the type that the step returns", Lines: 4},
			{Name: "error", Label: "Or an error", Hint: "The step fails with this message, and is not retried."},
			ui.NoteField,
		},
	}
	if a.Get("seq") == "" { // the history has nothing of the step yet
		d.Title = "Complete a step"
		d.Fields = slices.Insert(d.Fields, 0, ui.Field{Name: "step", Label: "Name of the step", Required: true})
	}
	return d, nil
}

func completionCommand(a url.Values) string {
	return ui.WithFlags(onRun("complete", a), a, "step", "seq", "error", "note").Flag("result", oneLine(a.Get("result"))).String()
}

func completeStep(v *ui.Visit, a url.Values, run client.RunID, seq uint64) (_ ui.Outcome, err error) {
	with := client.Completion{Step: a.Get("step"), Seq: seq, Note: a.Get("note")}
	if with.Result, err = ui.JSONOf(a, "result"); err != nil {
		return ui.Outcome{}, err
	}
	if message := a.Get("error"); message != "" {
		with.Err = &workflows.Error{Type: "error", Message: message}
	}
	if (with.Result == nil) == (with.Err == nil) {
		return ui.Outcome{}, event.Errorf(event.CodeInvalid, "give either a result or an error; the result of a step that returns nothing is null")
	}
	if seq, err = v.Client.CompleteStep(v.Ctx, run, with); seq == 0 {
		return ui.Outcome{Text: "The step " + with.Step + " gets this once a worker has the run."}, err
	}
	return ui.Outcome{Text: "Completed the step " + with.Step + "."}, err
}

func askReset(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	run, err := ParseRef(a.Get("run"))
	if err != nil {
		return ui.Dialog{}, err
	}
	revision, err := ui.NumberOf(a, "revision")
	if err != nil {
		return ui.Dialog{}, err
	}
	preview, err := v.Client.PreviewReset(v.Ctx, run, client.Reset{Revision: event.Revision(revision), DropSignals: a.Get("without-signals") != ""})
	d := ui.Dialog{
		Title: "Reset " + run.ID + " to event " + a.Get("revision"), Harmful: true,
		Text: "A new run keeps the history up to this event, and does everything after it again. " +
			"If this run is open, it is terminated. " + explain.ResetMakesIDs,
		Repeats: preview.Repeats,
		Fields:  []ui.Field{ui.NoteField, {Name: "drop-signals", Label: "Do not deliver later signals again", Check: true, Value: a.Get("without-signals")}},
	}
	askRisks(&d, v, preview, workflows.RiskRepeat, false)
	return d, err
}

func resetCommand(a url.Values) string {
	with, _ := retryOf(a)
	return onRun("reset", a).Flag("revision", a.Get("revision")).Flag("reason", a.Get("note")).
		Flag("accept", acceptedIn(a).String()).Flag("repeat", with.Repeat...).Switch("drop-signals", a.Get("drop-signals") != "").String()
}

func resetRun(v *ui.Visit, a url.Values, run client.RunID, _ uint64) (ui.Outcome, error) {
	revision, err := ui.NumberOf(a, "revision")
	if err != nil {
		return ui.Outcome{}, err
	}
	with, _ := retryOf(a)
	next, err := v.Client.ResetRun(v.Ctx, run, client.Reset{
		Revision: event.Revision(revision), Reason: a.Get("note"), DropSignals: a.Get("drop-signals") != "", Accept: acceptedIn(a), Repeat: with.Repeat,
	})
	return ui.Outcome{Text: run.ID + " continues as a new run.", Go: Link(next)}, err
}
