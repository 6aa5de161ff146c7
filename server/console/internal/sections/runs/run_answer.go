package runs

import (
	"html/template"
	"net/url"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// These labels name the two answers about the calls that a deploy has changed.
const (
	sameWorkLabel  = "It is the same work"
	otherWorkLabel = "It is other work"
)

func addAnswerAction(catalog *ui.Catalog) {
	catalog.AddAction(ui.Action{Name: "runs.answer", Label: "Answer", Main: true, Needs: needsOnRuns(core.Control), Ask: askAnswer, Command: answerCommand, Do: answerChanges})
}

// eachAnswer calls offer with the label and the arguments of each possible answer. The answer that keeps the keys is first.
func eachAnswer(p workflows.RepairPause, offer func(label, action string, args []any)) {
	with := func(label, flag string, names []string) {
		args := []any{"type", p.Workflow}
		for _, name := range names {
			args = append(args, flag, name)
		}
		if len(names) > 0 {
			offer(label, "runs.answer", args)
		}
	}
	with(sameWorkLabel, "same-work", p.SameWork)
	with(otherWorkLabel, "other-work", p.OtherWork)
}

// offerAnswers adds the buttons that answer for a pause to a dialog.
func offerAnswers(d *ui.Dialog, v *ui.Visit, p workflows.RepairPause) {
	if len(p.OtherWork) == 0 {
		return
	}
	d.Body += template.HTML("<p>The code has changed " + template.HTMLEscapeString(strings.Join(p.OtherWork, ", ")) + ". Answer first: ")
	eachAnswer(p, func(label, action string, args []any) { d.Body += v.StyledButton(label, action, "", false, args) + " " })
	d.Body += "</p>"
}

func askAnswer(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
	const scope = " The answer covers all runs of the workflow. Paused runs continue, and you can then retry failed runs."
	if a.Has("same-work") {
		return ui.Dialog{
			Title: "Same work: " + strings.Join(a["same-work"], ", "),
			Text:  "The changed call keeps its idempotency key, so a service that has seen it does not do the work again." + scope,
		}, nil
	}
	return ui.Dialog{
		Title: "Other work: " + strings.Join(a["other-work"], ", "), Harmful: true,
		Text: "The recorded call is dropped, although it may have taken effect. The new call gets its own idempotency key." + scope,
	}, nil
}

func answerCommand(a url.Values) string {
	return shell.Edri("workflow answer", a.Get("type")).Flag("same-work", a["same-work"]...).Flag("other-work", a["other-work"]...).String()
}

func answerChanges(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	answers := explain.ParseAnswers(a["same-work"], a["other-work"])
	if len(answers) == 0 {
		return ui.Outcome{}, event.Errorf(event.CodeInvalid, "name the calls that are the same work or other work")
	}
	if err := v.Client.AnswerChanges(v.Ctx, a.Get("type"), 0, answers...); err != nil {
		return ui.Outcome{}, err
	}
	retried, refused, err := explain.RetryDiverged(v.Ctx, v.Client, a.Get("type"))
	text := "The answer is stored."
	if retried > 0 {
		text += " " + show.Plural(retried, "paused run continues", "paused runs continue") + "."
	}
	if len(refused) > 0 {
		text += " " + show.Plural(len(refused), "run stays", "runs stay") + " paused. For example, " + refused[0]
	}
	return ui.Outcome{Text: text}, err
}
