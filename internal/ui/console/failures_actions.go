package console

import (
	"net/url"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/ui/explain"
	"github.com/edri-io/edri/workflows"
)

const (
	// allGroups, as the argument "group", stands for all groups of the workflow.
	allGroups = "all"
	// bulkPatience is how long a click waits for its bulk repair. Then the page shows the progress.
	bulkPatience = 3 * time.Second
)

func init() {
	addAction(action{
		Name: "repair.stop", Label: "Stop", Needs: needsOnRuns(core.Control),
		Command: func(a url.Values) string {
			return shell.Edri("workflow stop-repair", a.Get("type"), a.Get("number")).String()
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			n, err := numberOf(a, "number")
			if err != nil {
				return outcome{}, err
			}
			return outcome{Text: "The repair stops after the runs that are under way."}, v.client.StopBulkRepair(v.ctx, a.Get("type"), n)
		},
	})
}

// bulkOf returns the bulk repair that the arguments of a change name; false: they name runs or a filter.
func (ch runChange) bulkOf(a url.Values) (workflows.BulkRepair, bool) {
	b := workflows.BulkRepair{Workflow: a.Get("type"), Group: a.Get("group"), Dismiss: ch.verb == "dismiss"}
	if b.Group == allGroups {
		b.Group = ""
	}
	return b, ch.bulk != "" && a.Get("group") != ""
}

func (ch runChange) askBulk(v *visit, b workflows.BulkRepair) (dialog, error) {
	f, err := v.client.Failures(v.ctx, b.Workflow)
	var runs uint64
	for _, n := range f.Counts {
		if b.Group == "" && b.Covers(n.State) {
			runs += n.Runs
		}
	}
	for _, g := range f.Groups {
		if g.ID == b.Group {
			runs = g.Runs
		}
	}
	return dialog{
		Title: ch.label() + ": " + plural(runs, "run") + " of " + b.Workflow, Fields: []field{noteField},
		Text: ch.text + " The cluster does the work, so you may close this tab.",
	}, err
}

func startBulk(v *visit, b workflows.BulkRepair, note string) (outcome, error) {
	n, err := v.client.StartBulkRepair(v.ctx, b, note)
	if err != nil {
		return outcome{}, err
	}
	began := time.Now()
	p, err := explain.FollowBulk(v.ctx, v.client, b.Workflow, n, func(workflows.BulkProgress) bool { return time.Since(began) < bulkPatience })
	if err != nil || p.State == workflows.BulkRunning { // it goes on in either case
		return outcome{Text: "The cluster is working on the runs.", Go: link("failures")}, nil
	}
	return outcome{Text: explain.BulkText(p)}, nil
}
