package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

// maxDeadTold is how many subscriptions with dead letters the status names.
const maxDeadTold = 20

// deadLetters returns the subscriptions that have dead letters. The status is most needed when the
// cluster is in trouble, so a failure here is only a warning.
func deadLetters(ctx context.Context, a *app.App, c *client.Client, nodes []explain.Node) []client.SubscriptionInfo {
	if !hasLeader(nodes) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, min(app.AskEachFor, a.Timeout))
	defer cancel()
	var dead []client.SubscriptionInfo
	for s, err := range c.Subscriptions(ctx, "", client.AllowStale) {
		if err != nil {
			a.WarnOperator("dead letters are not counted: " + err.Error())
		} else if s.Dead > 0 {
			dead = append(dead, s)
		}
	}
	return dead
}

func hasLeader(nodes []explain.Node) bool {
	return slices.ContainsFunc(nodes, func(n explain.Node) bool { return n.Status.Ready && n.Status.Role == "leader" })
}

// writeFailedRuns writes the unresolved failures that are too few or too new for an alarm.
func writeFailedRuns(ctx context.Context, a *app.App, c *client.Client, nodes []explain.Node) error {
	if a.Output != output.Text || !hasLeader(nodes) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, min(app.AskEachFor, a.Timeout))
	defer cancel()
	f, _ := c.Failures(ctx, "") // a slow leader still tells its alarms
	for _, w := range explain.FailureWarnings(f) {
		if _, err := fmt.Fprintf(a.Stdout, "FAILURES: %s: %s\n%s", explain.Printable(w.Text), w.Command, seePage(w)); err != nil {
			return output.WrapWrite(err)
		}
	}
	return nil
}

func deadByName(dead []client.SubscriptionInfo) map[string]int {
	counts := map[string]int{}
	for _, s := range dead {
		counts[s.Name] = s.Dead
	}
	return counts
}

// seePage returns the line that follows an alarm.
func seePage(alarm explain.Alarm) string {
	return "  see " + explain.IncidentPage(alarm.Incident()) + "\n"
}

// writeAlarms writes all that a person must look at.
func writeAlarms(a *app.App, nodes []explain.Node, dead []client.SubscriptionInfo) error {
	if status, answered := explain.Members(nodes); answered && status.LeaderID == "" && !explain.IsHidden(status) {
		a.WarnOperator("no node leads; see " + explain.IncidentPage(explain.NoLeader))
	}
	for _, n := range nodes {
		for _, warning := range n.Status.Warnings {
			a.WarnOperator(n.Status.NodeID + ": " + warning)
		}
	}
	var out strings.Builder
	for _, alarm := range explain.Alarms(nodes) {
		fmt.Fprintf(&out, "ALARM: %s\n%s", explain.Printable(alarm.Text), seePage(alarm))
	}
	for _, s := range dead[:min(len(dead), maxDeadTold)] {
		alarm, _ := explain.DeadLetterAlarm(s)
		fmt.Fprintf(&out, "DEAD LETTERS: %s: %s\n%s", explain.Printable(alarm.Text), alarm.Command, seePage(alarm))
	}
	if others := len(dead) - maxDeadTold; others > 0 {
		fmt.Fprintf(&out, "DEAD LETTERS: %s some: edri subscriptions ls --failing\n", plural.Count(others, "more subscription has", "more subscriptions have"))
	}
	_, err := fmt.Fprint(a.Stdout, out.String())
	return output.WrapWrite(err)
}

// checkNodes fails unless all nodes are ready and say that they have no alarm.
func checkNodes(nodes []explain.Node) error {
	var found, unasked []string
	for _, n := range nodes {
		switch {
		case isUpButUnasked(n, nodes):
			unasked = append(unasked, n.URL)
		case n.Err != nil:
			found = append(found, n.URL+" does not answer")
		case !n.Status.Ready:
			found = append(found, n.URL+" is not ready")
		case explain.IsHidden(n.Status):
			return event.Errorf(event.CodeDenied, "--check cannot see the alarms: it needs the right {may: [read], cluster: [status]}")
		}
	}
	if alarms := explain.Alarms(nodes); len(alarms) > 0 {
		found = append(found, "it has "+plural.Count(len(alarms), "alarm"))
	}
	if len(found) > 0 {
		return fmt.Errorf("%w: %s", app.ErrUnhealthy, strings.Join(found, "; "))
	}
	if len(unasked) > 0 { // Each node has its own alarms, and a script may react only to the exit code for alarms.
		return fmt.Errorf("%w: all nodes are running, but --check cannot see the alarms of %s through a socket; %s",
			app.ErrUnhealthy, strings.Join(unasked, ", "), adviceOnSocket)
	}
	return nil
}
