package runs

import (
	"errors"
	"net/url"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// repairPreview is the data of the template "repair-preview".
type repairPreview struct {
	Facts      []explain.BulkFact
	Steps      []workflows.RepeatedStep
	Conclusion string
}

// askBulk previews a bulk repair, and offers to accept its risks. The dialog keeps the cut-off of the preview.
func (ch runChange) askBulk(v *ui.Visit, a url.Values) (d ui.Dialog, _ error) {
	b, err := ch.bulkOf(a)
	if err != nil || v.Confirms() {
		return d, err
	}
	d = ui.Dialog{Text: "The cluster does the work, so you may close this tab."}
	p, err := v.Client.PreviewBulkRepair(v.Ctx, b)
	if err != nil {
		return d, err
	}
	d.Title = ch.label() + ": " + show.Plural(p.Runs, "run") + " of " + b.Workflow
	if b.Cutoff.Stamp != 0 {
		d.Text += " Runs that failed too late for the earlier repair are left as they are."
	} else {
		d.Text += " Runs that fail from now on are left as they are."
	}
	if b.Dismiss {
		d.Text = ch.text + " " + d.Text
		err = warnOfUnfinished(&d, v, p.Unfinished, explain.DismissalLeavesWork)
	} else {
		err = showRetries(&d, v, b, p)
	}
	d.Fields = append(d.Fields, ui.NoteField, ui.Field{Name: "cutoff", Value: p.Cutoff.String(), Hidden: true})
	return d, err
}

// showRetries says what the retries would do, and asks about each kind of risk.
func showRetries(d *ui.Dialog, v *ui.Visit, b workflows.BulkRepair, p workflows.BulkPreview) (err error) {
	body := repairPreview{Facts: explain.BulkFacts(b, p), Steps: p.Steps}
	if p.Skipped > 0 {
		body.Conclusion = show.Plural(p.Skipped, "run has", "runs have") + " a risk. A run is skipped unless you accept all of its risks."
	}
	var shown workflows.Risks
	for _, risk := range p.Risks {
		shown |= risk.Example.Kind
		askRisk(d, risk.Example.Kind, show.Sentence(risk.Example.Kind.String())+", in "+show.Plural(risk.Runs, "run")+". For example, "+risk.Example.Why+".")
	}
	if p.Checked < p.Runs { // The unchecked runs may be those that an earlier repair has skipped.
		offerSkipped(d, v, b, shown)
	}
	d.Body, err = v.Fragment("repair-preview", body)
	for _, pause := range p.Pauses {
		offerAnswers(d, v, pause.Example)
	}
	return err
}

// warnOfUnfinished names the work that a change would leave undone.
func warnOfUnfinished(d *ui.Dialog, v *ui.Visit, list []workflows.Unfinished, conclusion string) (err error) {
	if len(list) == 0 {
		return nil
	}
	d.Harmful = true
	d.Body, err = v.Fragment("repair-preview", repairPreview{Facts: explain.UnfinishedFacts(list), Conclusion: conclusion})
	return err
}

// leavesWork reports whether the change may leave work undone, such as a refund.
func (ch runChange) leavesWork() bool { return ch.verb == "dismiss" || ch.verb == "terminate" }

// warnOfWorkLeft is warnOfUnfinished for the runs that the change affects: open runs for a termination, and ended runs
// for a dismissal.
func (ch runChange) warnOfWorkLeft(v *ui.Visit, runs []client.Run, d *ui.Dialog) error {
	terminates, conclusion := ch.verb == "terminate", explain.DismissalLeavesWork
	if terminates {
		conclusion = "A termination leaves this work undone. To let the code finish it, cancel instead."
	}
	runs = slices.DeleteFunc(runs, func(r client.Run) bool { return (r.Status == workflows.Running) != terminates })
	return warnOfUnfinished(d, v, explain.CountUnfinished(runs), conclusion)
}

// previewUnfinished is warnOfWorkLeft for runs that are not read yet.
func (ch runChange) previewUnfinished(v *ui.Visit, ids []client.RunID, d *ui.Dialog) error {
	var runs []client.Run
	for _, id := range ids {
		if r, err := v.Client.Run(v.Ctx, id, client.Linearizable); err == nil { // the change reports a run that is gone
			runs = append(runs, r)
		}
	}
	return errors.Join(v.Ctx.Err(), ch.warnOfWorkLeft(v, runs, d))
}

// offerSkipped asks about the risks that the last retry of the same group has accepted, or has skipped runs for. It
// stands in for the preview of runs that were not checked. It leaves out the kinds that the dialog has already.
func offerSkipped(d *ui.Dialog, v *ui.Visit, b workflows.BulkRepair, shown workflows.Risks) {
	f, _ := v.Client.Failures(v.Ctx, b.Workflow) // without them, the risky runs are skipped
	for _, p := range f.Repairs {
		if p.Group == b.Group && !p.Dismiss {
			for kind := range ((p.Accept | p.Skipped.Risks()) &^ shown).Kinds() {
				askRisk(d, kind, show.Sentence(explain.RiskMeaning[kind])+".")
			}
			return
		}
	}
}
