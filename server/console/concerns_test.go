package console

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// incidentHealth has a dead node, and several alarms about each of some workflows and subscriptions.
func incidentHealth() health.Report {
	leader := client.Status{
		NodeID: "n1.a", LeaderID: "n1.a", Role: "leader", Ready: true,
		Members: []client.Member{{ServerID: "n1.a", APIURL: "http://n1"}, {ServerID: "n2.b", APIURL: "http://n2"}},
		Alarms: []string{
			"workflow order: 200 runs have failed. The first is o-1, with the error: no carrier",
			"workflows invoice, order: 49 runs are paused by a failure. The first is o-2, with the error: KeyError",
			`subscription "mail" has been stuck for 5m, and it has no members`,
			"the clock of n1 is 3s ahead",
		},
	}
	h := health.Report{
		Nodes: []explain.Node{{URL: "http://n1", Status: leader}, {URL: "http://n2", Err: errors.New("refused")}},
		Failures: client.Failures{
			Counts: []workflows.FailureCount{
				{Workflow: "invoice", State: workflows.FailurePaused, Runs: 9, Alarmed: 9},
				{Workflow: "order", State: workflows.FailurePaused, Runs: 40, Alarmed: 40},
				{Workflow: "order", State: workflows.FailureFailed, Runs: 203, Alarmed: 200},
				{Workflow: "ping", State: workflows.FailureRetrying, Runs: 2},
				{Workflow: "signup", State: workflows.FailureFailed, Runs: 300},
			},
			Groups: []client.FailureGroup{{Workflow: "order", Runs: 200, Error: "no carrier"}, {Workflow: "invoice", Runs: 9, Error: "KeyError"}},
		},
		Subscriptions: []client.SubscriptionInfo{
			{Subscription: event.Subscription{Name: "mail"}, Dead: 4, Pending: 10},
			{Subscription: event.Subscription{Name: "audit"}, Dead: 1},
			{Subscription: event.Subscription{Name: "archive"}, Paused: true},
			{Subscription: event.Subscription{Name: "well"}},
		},
	}
	h.Alarms = explain.Alarms(h.Nodes)
	h.Concerns = health.ConcernsOf(&h)
	return h
}

func TestEachThingHasOneRowAndADeadNodeComesFirst(t *testing.T) {
	t.Parallel()
	var rows []string
	for _, c := range incidentHealth().Concerns {
		rows = append(rows, fmt.Sprintf("%s %s %v %s, %d alarms", c.Tone, c.Title(), c.Marks, c.About, len(c.Alarms)))
	}
	const want = `bad n2 [{no answer bad}] http://n2, 0 alarms
bad Cluster [] , 1 alarms
bad order [{243 unresolved bad}] 40 paused, 203 failed, 2 alarms
bad mail [{4 dead letters warn}] 10 pending, 2 alarms
bad invoice [{9 unresolved bad}] 9 paused, 1 alarms
warn signup [{300 unresolved warn}] 300 failed, 1 alarms
warn audit [{1 dead letter warn}] , 1 alarms`
	if got := strings.Join(rows, "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got, want := incidentHealth().Concerns.Find("workflow", "order").Cause, "200 of them: no carrier"; got != want {
		t.Errorf("got the cause %q, want %q", got, want)
	}
}

func TestABadgeCountsWhatItsPageCounts(t *testing.T) {
	t.Parallel()
	badges := func(h health.Report) (list []string) {
		for _, s := range sections {
			if b := s.badge(h); b.Text != "" {
				list = append(list, s.Name+" "+b.Text+" "+b.Tone)
			}
		}
		return list
	}
	if got, want := fmt.Sprint(badges(incidentHealth())), "[Subscriptions 3 bad Runs 554 bad]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	lacksWorker := health.Report{Alarms: []explain.Alarm{{Kind: "workflow", Name: "order"}}}
	lacksWorker.Concerns = health.ConcernsOf(&lacksWorker)
	if got, want := fmt.Sprint(badges(lacksWorker)), "[Runs ! bad]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
