package console

import (
	"net/url"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// The checkbox that accepts a kind of risk begins so, and ends with the kind.
const acceptField = "accept:"

// strictField says that the dialog has shown all risks. So the repair refuses any other.
var strictField = field{Name: "strict", Value: "1", Hidden: true}

// askRisks adds the warnings of one run's repair to its dialog, and a checkbox for each kind of risk that taken lacks.
func (d *dialog) askRisks(p client.RepairPreview, taken workflows.Risks) {
	for _, line := range p.Warnings {
		d.Text += " Warning: " + line + "."
	}
	d.Fields = append(d.Fields, strictField)
	left, kinds := p.Unaccepted(taken)
	for kind := range kinds.Kinds() {
		var reasons []string
		for _, why := range kind.Reasons(left) {
			reasons = append(reasons, sentence(why)+".")
		}
		d.askRisk(kind, strings.Join(reasons, " "))
	}
}

func (d *dialog) askRisk(kind workflows.Risks, why string) {
	d.Harmful = true
	d.Fields = append(d.Fields, field{Name: acceptField + kind.String(), Label: "Accept this risk: " + why, Check: true})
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
