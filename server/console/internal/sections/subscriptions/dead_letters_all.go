package subscriptions

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// deadInCall is how many dead letters one call may name.
const deadInCall = 1000

// shownDead describes the dead letters that the dialog for all of them has counted. The change takes only these.
type shownDead struct {
	count   int
	through event.Position // the highest of their positions
	stamp   int64          // when the last of them became a dead letter
}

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
	var s shownDead
	name, began := a.Get("name"), time.Now()
	for letter, err := range v.Client.DeadLetters(v.Ctx, name, client.Linearizable) {
		if err != nil {
			return err
		}
		if s.count > 0 && time.Since(began) > ui.CountTime {
			d.Text += " There may be more. Repeat this for the others."
			break
		}
		if isChosen(letter) {
			s = shownDead{s.count + 1, letter.Position, max(s.stamp, letter.Stamp.UnixNano())}
		}
	}
	d.Title = verb + " " + show.Plural(s.count, "dead letter") + " of " + name
	d.Text += " Events that become dead letters from now on are left as they are."
	d.Fields = append(d.Fields, ui.Field{Name: "shown", Value: fmt.Sprintf("%d %d %d", s.count, s.through, s.stamp), Hidden: true})
	return nil
}

// changeShownDead changes the dead letters that a dialog has counted, and returns how many it has changed and tried.
func changeShownDead(v *ui.Visit, a url.Values, change func([]event.Position) (int, error)) (count, tried int, _ error) {
	isChosen, err := chosenDead(a)
	if err != nil {
		return 0, 0, err
	}
	var s shownDead
	if _, err := fmt.Sscanf(a.Get("shown"), "%d %d %d", &s.count, &s.through, &s.stamp); err != nil {
		return 0, 0, event.Errorf(event.CodeInvalid, "shown %q: must be three numbers", a.Get("shown"))
	}
	var positions []event.Position
	for letter, err := range v.Client.DeadLetters(v.Ctx, a.Get("name"), client.Linearizable) {
		if err != nil {
			return 0, 0, err
		}
		if letter.Position > s.through {
			break
		}
		if letter.Stamp.UnixNano() <= s.stamp && isChosen(letter) {
			positions = append(positions, letter.Position)
		}
	}
	if len(positions) > s.count { // later ones have the same stamp while a new leader's clock is behind
		return 0, 0, event.Errorf(event.CodeCheckFailed, "nothing was changed, because there are more dead letters now; open the dialog again")
	}
	for some := range slices.Chunk(positions, deadInCall) {
		n, err := change(some)
		count += n
		if err != nil {
			return count, len(positions), event.Errorf(event.CodeOf(err), "after %d dead letters: %s", count, explain.ErrorText(err))
		}
	}
	return count, len(positions), nil
}
