package subscriptions

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/callkey"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

var controlsSubscription = ui.Needs(core.Control, core.Subscriptions)

func addSubscriptionActions(catalog *ui.Catalog) {
	catalog.AddAction(ui.Action{
		Name: "subscription.pause", Label: "Pause", Needs: controlsSubscription,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Pause " + a.Get("name"), Text: "Its members get no events until you resume it. No event is lost.", Fields: []ui.Field{ui.NoteField}}, nil
		},
		Command: func(a url.Values) string {
			return onSubscription("pause", a).Flag("note", a.Get("note")).String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			s, err := v.Client.PauseSubscription(v.Ctx, a.Get("name"), a.Get("note"))
			return ui.Outcome{Text: s.Name + " is paused."}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "subscription.resume", Label: "Resume", Main: true, Needs: controlsSubscription,
		Command: func(a url.Values) string { return onSubscription("resume", a).String() },
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			s, err := v.Client.ResumeSubscription(v.Ctx, a.Get("name"))
			return ui.Outcome{Text: s.Name + " delivers again."}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "subscription.seek", Label: "Seek", Destructive: true, Needs: controlsSubscription,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{
				Title: "Move " + a.Get("name"), Harmful: true, Retype: a.Get("name"),
				Text:   "Pending deliveries are dropped. All matching events from the new place on are delivered, even if they were handled before.",
				Fields: []ui.Field{{Name: "to", Label: "First event to deliver", Hint: "first, now, a position, a time in UTC, or how long ago, such as 1d", Required: true}},
			}, nil
		},
		Command: func(a url.Values) string { return onSubscription("seek", a).Flag("to", a.Get("to")).String() },
		Do:      seekSubscription,
	})
	catalog.AddAction(ui.Action{
		Name: "pending.retry", Label: "Retry now", Needs: controlsSubscription,
		Command: func(a url.Values) string { return onSubscription("retry", a).String() },
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			p, err := ui.NumberOf(a, "position")
			if err == nil {
				err = v.Client.RetryPending(v.Ctx, a.Get("name"), event.Position(p))
			}
			return ui.Outcome{Text: fmt.Sprintf("Event %s is delivered again now.", show.Number(p))}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "pending.skip", Label: "Skip", Destructive: true, Needs: controlsSubscription,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{
				Title: "Skip event " + a.Get("position"), Harmful: true, Fields: []ui.Field{reasonField},
				Text: a.Get("name") + " continues without handling this event. The event stays in the history.",
			}, nil
		},
		Command: func(a url.Values) string {
			return onSubscription("skip", a).Flag("reason", a.Get("reason")).String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			p, err := ui.NumberOf(a, "position")
			if err == nil {
				err = v.Client.SkipPending(v.Ctx, a.Get("name"), event.Position(p), a.Get("reason"))
			}
			return ui.Outcome{Text: fmt.Sprintf("Skipped event %s.", show.Number(p))}, err
		},
	})
	addDeadLetterActions(catalog)
}

var reasonField = ui.Field{Name: "reason", Label: "Reason", Hint: "An event in the dead-letter stream records it.", Required: true}

func addDeadLetterActions(catalog *ui.Catalog) {
	redrive := ui.Action{
		Name: "dead.redrive", Label: "Redrive", Needs: controlsSubscription,
		Command: func(a url.Values) string { return deadCommand("redrive", a) },
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			return changeDeadLetters(v, a, "Redrove", func(positions []event.Position) (int, error) {
				return explain.Redrive(v.Ctx, v.Client, a.Get("name"), positions)
			})
		},
	}
	catalog.AddAction(redrive)
	redrive.Name, redrive.Label, redrive.Main = "dead.redrive-all", "Redrive all", true
	redrive.Ask = func(v *ui.Visit, a url.Values) (ui.Dialog, error) {
		d := ui.Dialog{Text: "They are delivered again, and their attempts count from zero."}
		err := askAllDead(v, a, "Redrive", &d)
		return d, err
	}
	catalog.AddAction(redrive)
	catalog.AddAction(ui.Action{
		Name: "dead.dismiss", Label: "Dismiss", Destructive: true, Needs: controlsSubscription,
		Ask: func(v *ui.Visit, a url.Values) (d ui.Dialog, err error) {
			d = ui.Dialog{
				Title: "Dismiss " + show.Plural(len(a["position"]), "dead letter"), Harmful: true, Fields: []ui.Field{reasonField},
				Text: "A dismissed event is never handled, and cannot be redriven. It stays in the history.",
			}
			if a.Has("all") {
				d.Retype = a.Get("name")
				err = askAllDead(v, a, "Dismiss", &d)
			}
			return d, err
		},
		Command: func(a url.Values) string { return deadCommand("dismiss", a) },
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			reason, err := ui.Required(a, "reason")
			if err != nil {
				return ui.Outcome{}, err
			}
			return changeDeadLetters(v, a, "Dismissed", func(positions []event.Position) (int, error) {
				return explain.Dismiss(v.Ctx, v.Client, a.Get("name"), reason, positions)
			})
		},
	})
}

// onSubscription returns a command on a subscription, with the positions among the arguments.
func onSubscription(verb string, a url.Values) shell.Command {
	return shell.Edri("subscriptions "+verb, a.Get("name")).Args(a["position"]...).Switch("all", a.Has("all"))
}

// deadCommand returns a command on dead letters, or "" for a group or a period, which the command line cannot name.
func deadCommand(verb string, a url.Values) string {
	if a.Has("group") || a.Get("since")+a.Get("until") != "" {
		return ""
	}
	return onSubscription(verb, a).Flag("cutoff", a.Get("shown")).Flag("reason", a.Get("reason")).String()
}

func seekSubscription(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	start, err := explain.ParseStart(strings.TrimSpace(a.Get("to")))
	if err != nil {
		return ui.Outcome{}, err
	}
	s, err := v.Client.SeekSubscription(callkey.With(v.Ctx, v.Once), a.Get("name"), start)
	sentences := []string{fmt.Sprintf("%s continues %s.", s.Name, explain.PlaceText(s.Cursor))}
	for _, warning := range s.Warnings {
		sentences = append(sentences, "Warning: "+warning+".")
	}
	return ui.Outcome{Text: strings.Join(sentences, " ")}, err
}

// changeDeadLetters changes the dead letters that the arguments name. It takes all only if they say so.
func changeDeadLetters(v *ui.Visit, a url.Values, done string, change func([]event.Position) (int, error)) (ui.Outcome, error) {
	var positions []event.Position
	for _, text := range a["position"] {
		p, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return ui.Outcome{}, event.Errorf(event.CodeInvalid, "position %q: must be a whole number", text)
		}
		positions = append(positions, event.Position(p))
	}
	if a.Has("all") == (len(positions) > 0) {
		return ui.Outcome{}, event.Errorf(event.CodeInvalid, "choose some dead letters, or all")
	}
	var count, tried int
	var err error
	if a.Has("shown") || a.Has("group") {
		count, tried, err = changeShownDead(v, a, change)
	} else {
		tried = len(positions)
		count, err = explain.EachThousand(positions, func() (int, error) { return change(positions) })
	}
	const why = "no longer dead letters, or lie ahead of the subscription after a seek. A redrive also leaves out deleted events and ended requests."
	if err == nil && count == 0 && tried > 0 {
		err = event.Errorf(event.CodeNotFound, "nothing was changed: these events are %s", why)
	}
	text := fmt.Sprintf("%s %s.", done, show.Plural(count, "dead letter"))
	if count < tried {
		text += fmt.Sprintf(" Left out %s. Such events are %s", show.Number(tried-count), why)
	}
	return ui.Outcome{Text: text}, err
}
