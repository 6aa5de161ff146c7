package console

import (
	"errors"
	"net/url"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
	"github.com/edri-io/edri/workflows"
)

// repairPreview is the data of the template "repair-preview".
type repairPreview struct {
	Facts      []explain.BulkFact
	Steps      []workflows.RepeatedStep
	Conclusion string
}

// askBulk previews a bulk repair, and offers to accept its risks. The dialog keeps the cut-off of the preview.
func (ch runChange) askBulk(v *visit, a url.Values) (d dialog, _ error) {
	b, err := ch.bulkOf(a)
	if err != nil || v.confirms() {
		return d, err
	}
	d = dialog{Text: "The cluster does the work, so you may close this tab."}
	p, err := v.client.PreviewBulkRepair(v.ctx, b)
	if err != nil {
		return d, err
	}
	d.Title = ch.label() + ": " + plural(p.Runs, "run") + " of " + b.Workflow
	if b.Cutoff.Stamp != 0 {
		d.Text += " Runs that failed too late for the earlier repair are left as they are."
	} else {
		d.Text += " Runs that fail from now on are left as they are."
	}
	if b.Dismiss {
		d.Text = ch.text + " " + d.Text
		err = d.warnOfUnfinished(v, p.Unfinished)
	} else {
		err = d.showRetries(v, b, p)
	}
	d.Fields = append(d.Fields, noteField, field{Name: "cutoff", Value: p.Cutoff.String(), Hidden: true})
	return d, err
}

// showRetries says what the retries would do, and asks about each kind of risk.
func (d *dialog) showRetries(v *visit, b workflows.BulkRepair, p workflows.BulkPreview) (err error) {
	body := repairPreview{Facts: explain.BulkFacts(b, p), Steps: p.Steps}
	if p.Skipped > 0 {
		body.Conclusion = plural(p.Skipped, "run has", "runs have") + " a risk. A run is skipped unless you accept all of its risks."
	}
	var shown workflows.Risks
	for _, risk := range p.Risks {
		shown |= risk.Example.Kind
		d.askRisk(risk.Example.Kind, sentence(risk.Example.Kind.String())+", in "+plural(risk.Runs, "run")+". For example, "+risk.Example.Why+".")
	}
	if p.Checked < p.Runs { // The unchecked runs may be those that an earlier repair has skipped.
		d.offerSkipped(v, b, shown)
	}
	d.Body, err = v.fragment("repair-preview", body)
	for _, pause := range p.Pauses {
		d.offerAnswers(v, pause.Example)
	}
	return err
}

// warnOfUnfinished names the work that a dismissal would leave undone.
func (d *dialog) warnOfUnfinished(v *visit, list []workflows.Unfinished) (err error) {
	if len(list) == 0 {
		return nil
	}
	d.Harmful = true
	d.Body, err = v.fragment("repair-preview", repairPreview{Facts: explain.UnfinishedFacts(list), Conclusion: explain.DismissalLeavesWork})
	return err
}

// previewDismissal names the work that some runs have left undone.
func previewDismissal(v *visit, ids []client.RunID, d *dialog) error {
	var runs []client.Run
	for _, id := range ids {
		if r, err := v.client.Run(v.ctx, id, client.Linearizable); err == nil { // the dismissal reports a run that is gone
			runs = append(runs, r)
		}
	}
	return errors.Join(v.ctx.Err(), d.warnOfUnfinished(v, explain.CountUnfinished(runs)))
}

// offerSkipped asks about the risks that the last retry of the same group has accepted, or has skipped runs for. It
// stands in for the preview of runs that were not checked. It leaves out the kinds that the dialog has already.
func (d *dialog) offerSkipped(v *visit, b workflows.BulkRepair, shown workflows.Risks) {
	f, _ := v.client.Failures(v.ctx, b.Workflow) // without them, the risky runs are skipped
	for _, p := range f.Repairs {
		if p.Group == b.Group && !p.Dismiss {
			for kind := range ((p.Accept | p.Skipped.Risks()) &^ shown).Kinds() {
				d.askRisk(kind, sentence(explain.RiskMeaning[kind])+".")
			}
			return
		}
	}
}
