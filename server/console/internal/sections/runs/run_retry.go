package runs

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// The fields of a retry's dialog for undecided work begin so, and end with its name.
const (
	repeatField = "repeat:"
	resultField = "result:"
)

// startOverLabel names a retry that runs the workflow again from its beginning.
const startOverLabel = "Start over"

// previewRetry adds to the dialog of a run what the retry repeats, and asks about undecided work.
func previewRetry(v *ui.Visit, run client.RunID, d *ui.Dialog) error {
	r, err := v.Client.Run(v.Ctx, run, client.Linearizable)
	if err != nil {
		return err
	}
	p, err := explain.PreviewRetry(v.Ctx, v.Client, r, client.RunRetry{})
	switch _, kinds := p.Unaccepted(0); {
	case explain.StartsOver(p.Risks):
		d.Title, d.Submit = startOverLabel+": "+run.ID, startOverLabel
		d.Text = "This run cannot continue from its failure, so a new run repeats the finished steps too. Compensations run again only if the new run needs them."
	case kinds != 0:
		d.Text = "This retry has a risk. Check what has happened before you accept it."
	case r.Status == workflows.Failed:
		d.Text += " " + explain.RetryKeepsIDs
	}
	askRisks(d, v, p, 0, r.Status != workflows.Running)
	d.Repeats = p.Repeats
	return err
}

// retryOf reads the fields of a retry's dialog. It also returns the results as NAME=JSON.
func retryOf(a url.Values) (with client.RunRetry, results []string) {
	with = client.RunRetry{Note: a.Get("note"), Results: map[string]string{}, Accept: acceptedIn(a)}
	for _, key := range slices.Sorted(maps.Keys(a)) {
		value := strings.TrimSpace(a.Get(key))
		if name, ok := strings.CutPrefix(key, repeatField); ok && value != "" {
			with.Repeat = append(with.Repeat, name)
		}
		if name, ok := strings.CutPrefix(key, resultField); ok && value != "" {
			with.Results[name] = value
			results = append(results, name+"="+value)
		}
	}
	return with, results
}
