package subscriptions

import (
	"net/url"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// chosenDead returns the test for the dead letters that the arguments "group", "since" and "until" select.
func chosenDead(a url.Values) (func(client.DeadLetter) bool, error) {
	within, err := ui.TimeRangeOf(a)
	return func(d client.DeadLetter) bool {
		return within.Has(d.Stamp) && (!a.Has("group") || groupOf(d).ID == a.Get("group"))
	}, err
}

// askAllDead counts the dead letters of a subscription or a group for a dialog, as far as ui.CountTime allows.
func askAllDead(v *ui.Visit, a url.Values, verb string, d *ui.Dialog) error {
	isChosen, err := chosenDead(a)
	if err != nil || v.Confirms() {
		return err
	}
	var s explain.DeadCutoff
	name, began := a.Get("name"), time.Now()
	for letter, err := range v.Client.DeadLetters(v.Ctx, name, client.Linearizable) {
		if err != nil {
			return err
		}
		if s.Count > 0 && time.Since(began) > ui.CountTime {
			d.Text += " There may be more. Repeat this for the others."
			break
		}
		if isChosen(letter) {
			s.Add(letter)
		}
	}
	d.Title = verb + " " + show.Plural(s.Count, "dead letter") + " of " + name
	d.Text += " Events that become dead letters from now on are left as they are."
	d.Fields = append(d.Fields, ui.Field{Name: "shown", Value: s.String(), Hidden: true})
	return nil
}

// changeShownDead changes the dead letters that a dialog has counted, and returns how many it has changed and tried.
func changeShownDead(v *ui.Visit, a url.Values, change func([]event.Position) (int, error)) (count, tried int, _ error) {
	isChosen, err := chosenDead(a)
	if err != nil {
		return 0, 0, err
	}
	shown, err := explain.ParseDeadCutoff(a.Get("shown"))
	if err != nil {
		return 0, 0, err
	}
	return shown.Change(v.Ctx, v.Client, a.Get("name"), isChosen, change)
}
