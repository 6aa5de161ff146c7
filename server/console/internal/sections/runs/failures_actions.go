package runs

import (
	"net/url"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

const (
	// allGroups, as the argument "group", stands for all groups of the workflow.
	allGroups = "all"
	// bulkPatience is how long a click waits for its bulk repair. Then the page shows the progress.
	bulkPatience = 3 * time.Second
)

func addRepairActions(catalog *ui.Catalog) {
	catalog.AddAction(ui.Action{
		Name: "repair.stop", Label: "Stop", Needs: needsOnRuns(core.Control),
		Command: func(a url.Values) string {
			return shell.Edri("workflow stop-repair", a.Get("type"), a.Get("number")).String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			n, err := ui.NumberOf(a, "number")
			if err != nil {
				return ui.Outcome{}, err
			}
			return ui.Outcome{Text: "The repair stops after the runs that are under way."}, v.Client.StopBulkRepair(v.Ctx, a.Get("type"), n)
		},
	})
}

// isBulk reports whether the arguments of a change name a group of failures, and not runs or a filter.
func (ch runChange) isBulk(a url.Values) bool { return ch.bulk && a.Get("group") != "" }

// bulkOf returns the bulk repair that the arguments of a change name.
func (ch runChange) bulkOf(a url.Values) (workflows.BulkRepair, error) {
	b := workflows.BulkRepair{Workflow: a.Get("type"), Group: a.Get("group"), Dismiss: ch.verb == "dismiss", Accept: acceptedIn(a)}
	if b.Group == allGroups {
		b.Group = ""
	}
	err := b.Cutoff.UnmarshalText([]byte(a.Get("cutoff")))
	return b, err
}

func (ch runChange) startBulk(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	b, err := ch.bulkOf(a)
	if err != nil {
		return ui.Outcome{}, err
	}
	n, err := v.Client.StartBulkRepair(v.Ctx, b, a.Get("note"))
	if err != nil {
		return ui.Outcome{}, err
	}
	began := time.Now()
	p, err := explain.FollowBulk(v.Ctx, v.Client, b.Workflow, n, func(workflows.BulkProgress) bool { return time.Since(began) < bulkPatience })
	if err != nil || p.State == workflows.BulkRunning { // it goes on in either case
		return ui.Outcome{Text: "The cluster is working on the runs.", Go: show.Link("failures")}, nil
	}
	done := ui.Outcome{Text: explain.BulkText(p)}
	if p.Refused > 0 {
		done.Go = show.Link("failures") // which says why
	}
	return done, nil
}
