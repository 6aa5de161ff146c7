package console

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// deadInCall is how many dead letters one call may name.
const deadInCall = 1000

// shownDead describes the dead letters that the dialog for all of them has counted. The change takes only these.
type shownDead struct {
	count   int
	through event.Position // the highest of their positions
	stamp   int64          // when the last of them became a dead letter
}

// askAllDead counts the dead letters of a subscription for a dialog, as far as countTime allows.
func askAllDead(v *visit, name, verb string, d *dialog) error {
	if v.confirms() {
		return nil
	}
	var s shownDead
	began := time.Now()
	for letter, err := range v.client.DeadLetters(v.ctx, name, client.Linearizable) {
		if err != nil {
			return err
		}
		if s.count > 0 && time.Since(began) > countTime {
			d.Text += " There are more. Repeat this for the others."
			break
		}
		s = shownDead{s.count + 1, letter.Position, max(s.stamp, letter.Stamp.UnixNano())}
	}
	d.Title = verb + " " + plural(s.count, "dead letter") + " of " + name
	d.Text += " Events that become dead letters from now on are left as they are."
	d.Fields = append(d.Fields, field{Name: "shown", Value: fmt.Sprintf("%d %d %d", s.count, s.through, s.stamp), Hidden: true})
	return nil
}

// changeShownDead changes the dead letters that a dialog has counted, and returns their number.
func changeShownDead(v *visit, a url.Values, change func([]event.Position) (int, error)) (count int, _ error) {
	var s shownDead
	if _, err := fmt.Sscanf(a.Get("shown"), "%d %d %d", &s.count, &s.through, &s.stamp); err != nil {
		return 0, event.Errorf(event.CodeInvalid, "shown %q: must be three numbers", a.Get("shown"))
	}
	var positions []event.Position
	for letter, err := range v.client.DeadLetters(v.ctx, a.Get("name"), client.Linearizable) {
		if err != nil {
			return 0, err
		}
		if letter.Position > s.through {
			break
		}
		if letter.Stamp.UnixNano() <= s.stamp {
			positions = append(positions, letter.Position)
		}
	}
	if len(positions) > s.count { // later ones have the same stamp while a new leader's clock is behind
		return 0, event.Errorf(event.CodeCheckFailed, "nothing was changed, because there are more dead letters now; open the dialog again")
	}
	for some := range slices.Chunk(positions, deadInCall) {
		n, err := change(some)
		count += n
		if err != nil {
			return count, fmt.Errorf("after %d dead letters: %w", count, err)
		}
	}
	return count, nil
}
