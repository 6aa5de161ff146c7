package console

import (
	"net/url"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

const (
	// allGroups, as the argument "group", stands for all groups of the workflow.
	allGroups = "all"
	// bulkPatience is how long a click waits for its bulk repair. Then the page shows the progress.
	bulkPatience = 3 * time.Second
)

func addRepairActions(catalog *Catalog) {
	catalog.AddAction(action{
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

func (ch runChange) startBulk(v *visit, a url.Values) (outcome, error) {
	b, err := ch.bulkOf(a)
	if err != nil {
		return outcome{}, err
	}
	n, err := v.client.StartBulkRepair(v.ctx, b, a.Get("note"))
	if err != nil {
		return outcome{}, err
	}
	began := time.Now()
	p, err := explain.FollowBulk(v.ctx, v.client, b.Workflow, n, func(workflows.BulkProgress) bool { return time.Since(began) < bulkPatience })
	if err != nil || p.State == workflows.BulkRunning { // it goes on in either case
		return outcome{Text: "The cluster is working on the runs.", Go: link("failures")}, nil
	}
	done := outcome{Text: explain.BulkText(p)}
	if p.Refused > 0 {
		done.Go = link("failures") // which says why
	}
	return done, nil
}
