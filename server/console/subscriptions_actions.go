package console

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/callkey"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

var controlsSubscription = needs(core.Control, core.Subscriptions)

func addSubscriptionActions(catalog *Catalog) {
	catalog.AddAction(action{
		Name: "subscription.pause", Label: "Pause", Needs: controlsSubscription,
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{Title: "Pause " + a.Get("name"), Text: "Its members get no events until you resume it. No event is lost.", Fields: []field{noteField}}, nil
		},
		Command: func(a url.Values) string {
			return onSubscription("pause", a).Flag("note", a.Get("note")).String()
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			s, err := v.client.PauseSubscription(v.ctx, a.Get("name"), a.Get("note"))
			return outcome{Text: s.Name + " is paused."}, err
		},
	})
	catalog.AddAction(action{
		Name: "subscription.resume", Label: "Resume", Main: true, Needs: controlsSubscription,
		Command: func(a url.Values) string { return onSubscription("resume", a).String() },
		Do: func(v *visit, a url.Values) (outcome, error) {
			s, err := v.client.ResumeSubscription(v.ctx, a.Get("name"))
			return outcome{Text: s.Name + " delivers again."}, err
		},
	})
	catalog.AddAction(action{
		Name: "subscription.seek", Label: "Seek", Destructive: true, Needs: controlsSubscription,
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{
				Title: "Move " + a.Get("name"), Harmful: true, Retype: a.Get("name"),
				Text:   "Pending deliveries are dropped. All matching events from the new place on are delivered, even if they were handled before.",
				Fields: []field{{Name: "to", Label: "First event to deliver", Hint: "first, now, a position, a time in UTC, or how long ago, such as 1d", Required: true}},
			}, nil
		},
		Command: func(a url.Values) string { return onSubscription("seek", a).Flag("to", a.Get("to")).String() },
		Do:      seekSubscription,
	})
	catalog.AddAction(action{
		Name: "pending.retry", Label: "Retry now", Needs: controlsSubscription,
		Command: func(a url.Values) string { return onSubscription("retry", a).String() },
		Do: func(v *visit, a url.Values) (outcome, error) {
			p, err := numberOf(a, "position")
			if err == nil {
				err = v.client.RetryPending(v.ctx, a.Get("name"), event.Position(p))
			}
			return outcome{Text: fmt.Sprintf("Event %s is delivered again now.", number(p))}, err
		},
	})
	catalog.AddAction(action{
		Name: "pending.skip", Label: "Skip", Destructive: true, Needs: controlsSubscription,
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{
				Title: "Skip event " + a.Get("position"), Harmful: true, Fields: []field{reasonField},
				Text: a.Get("name") + " continues without handling this event. The event stays in the history.",
			}, nil
		},
		Command: func(a url.Values) string {
			return onSubscription("skip", a).Flag("reason", a.Get("reason")).String()
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			p, err := numberOf(a, "position")
			if err == nil {
				err = v.client.SkipPending(v.ctx, a.Get("name"), event.Position(p), a.Get("reason"))
			}
			return outcome{Text: fmt.Sprintf("Skipped event %s.", number(p))}, err
		},
	})
	addDeadLetterActions(catalog)
}

var reasonField = field{Name: "reason", Label: "Reason", Hint: "An event in the dead-letter stream records it.", Required: true}

func addDeadLetterActions(catalog *Catalog) {
	redrive := action{
		Name: "dead.redrive", Label: "Redrive", Needs: controlsSubscription,
		Command: func(a url.Values) string { return deadCommand("redrive", a) },
		Do: func(v *visit, a url.Values) (outcome, error) {
			return changeDeadLetters(v, a, "Redrove", func(positions []event.Position) (int, error) {
				return explain.Redrive(v.ctx, v.client, a.Get("name"), positions)
			})
		},
	}
	catalog.AddAction(redrive)
	redrive.Name, redrive.Label, redrive.Main = "dead.redrive-all", "Redrive all", true
	redrive.Ask = func(v *visit, a url.Values) (dialog, error) {
		d := dialog{Text: "They are delivered again, and their attempts count from zero."}
		err := askAllDead(v, a, "Redrive", &d)
		return d, err
	}
	catalog.AddAction(redrive)
	catalog.AddAction(action{
		Name: "dead.dismiss", Label: "Dismiss", Destructive: true, Needs: controlsSubscription,
		Ask: func(v *visit, a url.Values) (d dialog, err error) {
			d = dialog{
				Title: "Dismiss " + plural(len(a["position"]), "dead letter"), Harmful: true, Fields: []field{reasonField},
				Text: "A dismissed event is never handled, and cannot be redriven. It stays in the history.",
			}
			if a.Has("all") {
				d.Retype = a.Get("name")
				err = askAllDead(v, a, "Dismiss", &d)
			}
			return d, err
		},
		Command: func(a url.Values) string { return deadCommand("dismiss", a) },
		Do: func(v *visit, a url.Values) (outcome, error) {
			reason, err := required(a, "reason")
			if err != nil {
				return outcome{}, err
			}
			return changeDeadLetters(v, a, "Dismissed", func(positions []event.Position) (int, error) {
				return explain.Dismiss(v.ctx, v.client, a.Get("name"), reason, positions)
			})
		},
	})
}

// onSubscription returns a command on a subscription, with the positions among the arguments.
func onSubscription(verb string, a url.Values) shell.Command {
	return shell.Edri("subscriptions "+verb, a.Get("name")).Args(a["position"]...).Switch("all", a.Has("all"))
}

// deadCommand returns a command on dead letters, or "" for a group, which the command line cannot name.
func deadCommand(verb string, a url.Values) string {
	if a.Has("group") {
		return ""
	}
	return onSubscription(verb, a).Flag("reason", a.Get("reason")).String()
}

func seekSubscription(v *visit, a url.Values) (outcome, error) {
	start, err := explain.ParseStart(strings.TrimSpace(a.Get("to")))
	if err != nil {
		return outcome{}, err
	}
	s, err := v.client.SeekSubscription(callkey.With(v.ctx, v.once), a.Get("name"), start)
	sentences := []string{fmt.Sprintf("%s continues %s.", s.Name, explain.PlaceText(s.Cursor))}
	for _, warning := range s.Warnings {
		sentences = append(sentences, "Warning: "+warning+".")
	}
	return outcome{Text: strings.Join(sentences, " ")}, err
}

// changeDeadLetters changes the dead letters that the arguments name. It takes all only if they say so.
func changeDeadLetters(v *visit, a url.Values, done string, change func([]event.Position) (int, error)) (outcome, error) {
	var positions []event.Position
	for _, text := range a["position"] {
		p, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return outcome{}, event.Errorf(event.CodeInvalid, "position %q: must be a whole number", text)
		}
		positions = append(positions, event.Position(p))
	}
	if a.Has("all") == (len(positions) > 0) {
		return outcome{}, event.Errorf(event.CodeInvalid, "choose some dead letters, or all")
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
	text := fmt.Sprintf("%s %s.", done, plural(count, "dead letter"))
	if count < tried {
		text += fmt.Sprintf(" Left out %s. Such events are %s", number(tried-count), why)
	}
	return outcome{Text: text}, err
}
