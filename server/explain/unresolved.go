package explain

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/workflows"
)

const (
	// manyRetrying is how many runs of a workflow must have a failing step for a warning. A few retries are normal.
	manyRetrying = 10
	// maxSampled is how many runs are grouped if the leader does not count them.
	maxSampled = 1000
)

// stateFilters find the runs in each state.
var stateFilters = map[workflows.FailureState]string{
	workflows.FailurePaused: "failing = true and paused = true", workflows.FailureRetrying: "failing = true and paused = false",
	workflows.FailureFailed: `status = "failed"`, workflows.FailureTimedOut: `status = "timed_out"`,
}

// GroupFilter finds the runs of a group. If the group has no id, it finds more.
func GroupFilter(g client.FailureGroup) string {
	if g.ID != "" {
		return "failure_group = " + FilterText(g.ID)
	}
	return stateFilters[g.State] + " and type = " + FilterText(g.Workflow)
}

// ReadFailures is Client.Failures. If the leader has not counted yet, it groups the newest runs instead.
// These groups have no ids.
func ReadFailures(ctx context.Context, c *client.Client, workflow string) (client.Failures, error) {
	f, err := c.Failures(ctx, workflow)
	if err != nil || f.Complete || len(f.Groups) > 0 {
		return f, err
	}
	f = client.Failures{Complete: true, Repairs: f.Repairs, Forgotten: f.Forgotten}
	for _, state := range workflows.FailureStates() {
		filter, known := stateFilters[state]
		if !known {
			continue
		}
		if workflow != "" {
			filter += " and type = " + FilterText(workflow)
		}
		for page, err := range c.RunPages(ctx, filter, client.ListOptions{Page: maxSampled, Consistency: client.Linearizable}) {
			if err != nil {
				return f, err
			}
			f.Groups = append(f.Groups, groupRuns(page.Runs, state)...)
			f.Complete = f.Complete && page.Cursor == ""
			break
		}
	}
	slices.SortStableFunc(f.Groups, func(a, b client.FailureGroup) int { return cmp.Compare(b.Runs, a.Runs) })
	return f, nil
}

func groupRuns(runs []client.Run, state workflows.FailureState) (groups []client.FailureGroup) {
	places := map[[2]string]int{}
	for _, r := range runs {
		if r.Next != 0 {
			continue
		}
		g := client.FailureGroup{Workflow: r.Type, State: state, Example: r.RunID, Error: RunError(r), Time: r.Ended}
		if r.Failing != nil {
			g.Step, g.Error = r.Failing.Name, r.Failing.Error
		}
		key := [2]string{r.Type, Gist(g.Error)}
		if _, known := places[key]; !known {
			places[key] = len(groups)
			groups = append(groups, g)
		}
		groups[places[key]].Runs++
	}
	return groups
}

// FailureWarnings returns a warning for each workflow with failures that no alarm reports.
func FailureWarnings(f client.Failures) (list []Alarm) {
	for _, n := range f.Counts {
		runs := n.Runs - n.Alarmed
		switch last := len(list) - 1; {
		case runs == 0, n.State == workflows.FailureRetrying && runs < manyRetrying:
		case last >= 0 && list[last].Name == n.Workflow:
			list[last].Text += " and " + n.State.Describe(runs)
		default:
			list = append(list, Alarm{
				Text: "workflow " + n.Workflow + ": " + n.State.Describe(runs), Kind: "failure", Name: n.Workflow, Warning: true,
				Advice: adviceToRepair, Command: shell.Edri("workflow failures", n.Workflow).String(),
			})
		}
	}
	for _, n := range f.Forgotten {
		list = append(list, ForgottenWarning(n))
	}
	return list
}

// ForgottenWarning returns the warning of failures that retention has deleted.
func ForgottenWarning(n workflows.ForgottenFailures) Alarm {
	return Alarm{
		Text: "workflow " + n.Workflow + ": retention has deleted " + plural.Count(n.Runs, "unresolved run"), Kind: "failure", Name: n.Workflow, Warning: true,
		Advice:  "They cannot be retried. Check their work in your own systems, then dismiss the count.",
		Command: shell.Edri("workflow dismiss-forgotten", n.Workflow, strconv.FormatUint(n.Runs, 10)).String(),
	}
}
