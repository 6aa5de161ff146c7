package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/workflows"
)

// BulkFact is one sentence of the preview of a bulk repair.
type BulkFact struct {
	Text    string
	Warning bool
}

// BulkFacts says what a bulk repair would do with its runs. It leaves out the steps and the kinds of risks.
func BulkFacts(b workflows.BulkRepair, p workflows.BulkPreview) []BulkFact {
	if b.Dismiss {
		return UnfinishedFacts(p.Unfinished)
	}
	var facts []BulkFact
	add := func(warning bool, runs uint64, one, many, rest string) {
		if runs > 0 {
			facts = append(facts, BulkFact{plural.Count(runs, "run "+one, "runs "+many) + rest, warning})
		}
	}
	add(false, p.Continuing, "would", "would", " continue from the failure, and keep the finished steps.")
	add(true, p.StartingOver, "would", "would", " start over, and repeat the finished steps.")
	by := ""
	if len(p.Compensations) > 0 {
		by = " by " + strings.Join(p.Compensations, ", ")
	}
	add(true, p.Compensated, "was", "were", " compensated"+by+". A retry does the undone work again.")
	add(false, p.Refused, "needs", "need", " a separate repair, and would be skipped. For example: "+strings.TrimSuffix(p.Refusal, ".")+".")
	for _, pause := range p.Pauses {
		add(true, pause.Runs, "would", "would", " be skipped, because the workers' code would pause them: "+pause.Example.Why+". "+pause.Example.Advice())
	}
	add(false, p.Unchecked, "is", "are", " unchecked, because no worker has replayed them. A worker's code may still pause them.")
	add(true, p.Runs-p.Checked, "is", "are", " not in these counts, because there was no time to check all. An accepted risk applies to every run.")
	return facts
}

// UnfinishedFacts warns of the work that a dismissal would leave undone. Each count is a number of runs.
func UnfinishedFacts(list []workflows.Unfinished) (facts []BulkFact) {
	for _, u := range list {
		runs := u.Count
		u.Count = 1
		facts = append(facts, BulkFact{fmt.Sprintf("In %s, %s.", plural.Count(runs, "run"), u), true})
	}
	return facts
}

// DismissalLeavesWork follows the UnfinishedFacts of a dismissal.
const DismissalLeavesWork = "A dismissal does not do this work, and edri stops reminding you of it."

// CountUnfinished counts the runs that leave each kind of work undone, in the form of a workflows.BulkPreview.
func CountUnfinished(runs []client.Run) (list []workflows.Unfinished) {
	for _, r := range runs {
		for _, u := range r.Unfinished {
			if i := slices.IndexFunc(list, func(o workflows.Unfinished) bool { return o.Kind == u.Kind && o.Name == u.Name }); i >= 0 {
				list[i].Count++
			} else {
				list = append(list, workflows.Unfinished{Kind: u.Kind, Name: u.Name, Count: 1})
			}
		}
	}
	return list
}

// FailedSteps describes the steps of a group of failures, such as "ship: 5 runs, compensated". It returns nothing if no
// run has failed at a step, and none has compensated.
func FailedSteps(g client.FailureGroup, steps []workflows.FailedStep) (list []string) {
	if !slices.ContainsFunc(steps, func(s workflows.FailedStep) bool { return s.Name != "" || s.Compensated }) {
		return nil
	}
	unread := g.Runs
	for _, s := range steps {
		text := cmp.Or(s.Name, "the workflow's own code") + ": " + plural.Count(s.Runs, "run")
		if s.Compensated {
			text += ", compensated"
		}
		list = append(list, text)
		unread -= min(unread, s.Runs)
	}
	if unread > 0 {
		list = append(list, "not read yet: "+plural.Count(unread, "run"))
	}
	return list
}
