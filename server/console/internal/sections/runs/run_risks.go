package runs

import (
	"net/url"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// The checkbox that accepts a kind of risk begins so, and ends with the kind.
const acceptField = "accept:"

// askRisks adds the facts of one run's repair to its dialog. Each undecided work gets a checkbox, and so does each kind of
// risk that taken lacks.
func askRisks(d *ui.Dialog, v *ui.Visit, p client.RepairPreview, taken workflows.Risks, takesResults bool) {
	for _, line := range p.Warnings {
		d.Text += " Warning: " + line + "."
	}
	if p.Unchecked {
		d.Text += " " + explain.RepairUnchecked
	}
	if len(p.Pauses) > 0 {
		pause := p.Pauses[0]
		d.Text = "Run " + pause.Run + " would be paused, because " + pause.Why + ". So the cluster refuses this repair."
		if len(pause.OtherWork) == 0 {
			d.Text += " " + pause.Advice() + "."
		}
		offerAnswers(d, v, pause)
	}
	for _, u := range p.Undecided {
		d.Harmful = true
		d.Fields = append(d.Fields, ui.Field{Name: repeatField + u.Name, Label: "Run " + u.Name + " again: " + u.Why, Check: true})
		if takesResults && !u.RepeatOnly {
			d.Fields = append(d.Fields, ui.Field{Name: resultField + u.Name, Label: "Or the result of " + u.Name, Hint: "JSON, if it is done"})
		}
	}
	left, kinds := p.Unaccepted(taken)
	for kind := range kinds.Kinds() {
		var reasons []string
		for _, why := range kind.Reasons(left) {
			reasons = append(reasons, show.Sentence(why)+".")
		}
		askRisk(d, kind, strings.Join(reasons, " "))
	}
}

func askRisk(d *ui.Dialog, kind workflows.Risks, why string) {
	d.Harmful = true
	d.Fields = append(d.Fields, ui.Field{Name: acceptField + kind.String(), Label: "Accept this risk: " + why, Check: true})
}

// acceptedIn returns the risks that a person has ticked.
func acceptedIn(a url.Values) (accepted workflows.Risks) {
	for kind := range workflows.AllRisks.Kinds() {
		if a.Get(acceptField+kind.String()) != "" {
			accepted |= kind
		}
	}
	return accepted
}
