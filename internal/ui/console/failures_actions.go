package console

import (
	"cmp"
	"fmt"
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
	b := workflows.BulkRepair{Workflow: a.Get("type"), Group: a.Get("group"), Dismiss: ch.verb == "dismiss", Accept: acceptedIn(a)}
	if b.Group == allGroups {
		b.Group = ""
	}
	return b, ch.bulk != "" && a.Get("group") != ""
}

// askBulk also offers to accept the risks for which the bulk repair with the number after has skipped runs.
func (ch runChange) askBulk(v *visit, b workflows.BulkRepair, after string) (dialog, error) {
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
	d := dialog{
		Title: ch.label() + ": " + plural(runs, "run") + " of " + b.Workflow, Fields: []field{noteField},
		Text: ch.text + " The cluster does the work, so you may close this tab.",
	}
	for _, p := range f.Repairs {
		if fmt.Sprint(p.Number) != after {
			continue
		}
		d.Text = explain.BulkText(p) + " A risk that you accept here is taken for each run of the group."
		for kind := range p.Accept.Kinds() {
			d.askRisk(kind, sentence(explain.RiskMeaning[kind])+".")
		}
		for _, left := range explain.WhyLeft(v.ctx, v.client, p) {
			if left.Kind != 0 {
				d.askRisk(left.Kind, sentence(left.Why)+".")
			}
		}
	}
	return d, err
}

// afterBulk returns the arguments of the dialog that offers to retry the runs which a bulk repair has skipped.
func afterBulk(p workflows.BulkProgress) url.Values {
	return url.Values{"type": {p.Workflow}, "group": {cmp.Or(p.Group, allGroups)}, "after": {fmt.Sprint(p.Number)}}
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
	done := outcome{Text: explain.BulkText(p)}
	if p.Skipped.Risks() != 0 {
		done.Next = ask("runs.retry", afterBulk(p))
	} else if p.Refused > 0 {
		done.Go = link("failures") // which says why
	}
	return done, nil
}
