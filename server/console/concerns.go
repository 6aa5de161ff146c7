package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// concern is a row of the overview: one node, workflow, subscription or other object that needs a person.
type concern struct {
	Kind, Name string // Name is empty if the concern is about no single object
	Tone       string // warn or bad
	Marks      []status
	About      string // follows the marks
	Cause      string // one line
	Alarms     []explain.Alarm

	silent   bool   // a node that does not answer
	affected uint64 // runs or events
}

// concerns collects the rows.
type concerns []*concern

// concernsOf returns the rows of the overview, the most urgent first.
func concernsOf(h *health) concerns {
	var list concerns
	list.addNodes(h.Nodes)
	for _, a := range h.Alarms {
		list.addAlarm(a)
	}
	list.addFailures(h.Failures)
	for _, s := range h.Subscriptions {
		list.addSubscription(s)
	}
	for _, c := range list {
		if c.Cause == "" && len(c.Alarms) > 0 {
			c.Cause = sentence(c.Alarms[0].Text)
		}
	}
	slices.SortStableFunc(list, func(a, b *concern) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.affected, a.affected), strings.Compare(a.Name, b.Name))
	})
	return list
}

// rank is lower for a more urgent concern. Trouble with nodes comes first, since it may cause the rest.
func (c *concern) rank() int {
	switch {
	case c.silent:
		return 0
	case c.Kind == "node":
		return 1
	case c.Tone == "bad":
		return 2
	}
	return 3
}

func (list concerns) find(kind, name string) *concern {
	if i := slices.IndexFunc(list, func(c *concern) bool { return c.Kind == kind && c.Name == name }); i >= 0 && name != "" {
		return list[i]
	}
	return nil
}

// row returns an object's row, which it adds if it is missing.
func (list *concerns) row(kind, name string) *concern {
	c := list.find(kind, name)
	if c == nil {
		c = &concern{Kind: kind, Name: name, Tone: "warn"}
		*list = append(*list, c)
	}
	return c
}

func (list *concerns) addNodes(nodes []explain.Node) {
	cluster, _ := explain.Members(nodes)
	for _, n := range nodes {
		switch {
		case n.Err != nil:
			c := list.row("node", n.URL)
			if i := slices.IndexFunc(cluster.Members, func(m client.Member) bool { return m.APIURL == n.URL }); i >= 0 {
				c.Name, c.About = nodeName(cluster.Members[i].ServerID), n.URL
			}
			c.Tone, c.Marks, c.silent = "bad", []status{{"no answer", "bad"}}, true
			c.Cause = "Check that its process runs, and that the network reaches it."
		case !n.Status.Ready && cluster.LeaderID != "": // without a leader no node is ready, and the heading says so
			c := list.row("node", cmp.Or(nodeName(n.Status.NodeID), n.URL))
			c.Marks, c.Cause = []status{{"not ready", "warn"}}, "It has no leader, or has not caught up yet."
		}
	}
}

func (list *concerns) addAlarm(a explain.Alarm) {
	kind := a.Kind
	if kind == "failure" {
		kind = "workflow"
	}
	for _, name := range a.Names() {
		c := list.row(kind, name)
		c.Alarms = append(c.Alarms, a)
		if !a.Warning {
			c.Tone = "bad"
		}
	}
}

// addFailures gives each workflow its unresolved runs, as the pages of runs count them.
func (list *concerns) addFailures(f client.Failures) {
	for _, a := range explain.FailureWarnings(client.Failures{Counts: f.Counts}) {
		if c := list.find("workflow", a.Name); c == nil || !slices.ContainsFunc(c.Alarms, isFailure) {
			list.addAlarm(a)
		}
	}
	for _, n := range f.Forgotten {
		list.addAlarm(explain.ForgottenWarning(n))
	}
	for _, n := range f.Counts {
		if n.Alarmed > 0 { // an alarm about many workflows names only a few
			list.row("workflow", n.Workflow).Tone = "bad"
		}
	}
	for _, c := range *list {
		if c.Kind == "workflow" {
			c.describeFailures(f)
		}
	}
}

func isFailure(a explain.Alarm) bool { return a.Kind == "failure" }

func (c *concern) describeFailures(f client.Failures) {
	var states []string
	for _, n := range f.Counts {
		if n.Workflow == c.Name && n.Runs > 0 {
			c.affected += n.Runs
			states = append(states, number(n.Runs)+" "+failureWords(n.State))
		}
	}
	if c.affected == 0 {
		return
	}
	c.Marks, c.About = []status{{number(c.affected) + " unresolved", c.Tone}}, strings.Join(states, ", ")
	if i := slices.IndexFunc(c.Alarms, func(a explain.Alarm) bool { return !isFailure(a) }); i >= 0 {
		c.Cause = sentence(c.Alarms[i].Text) // a missing worker or permission would block every repair
		return
	}
	if i := slices.IndexFunc(f.Groups, func(g client.FailureGroup) bool { return g.Workflow == c.Name }); i >= 0 {
		c.Cause = causeOf(f.Groups[i], c.affected)
	}
}

// causeOf describes the largest group of a workflow's unresolved runs.
func causeOf(g client.FailureGroup, all uint64) string {
	cause := cmp.Or(gist.Error(g.Error), g.Unfinished)
	if g.Runs < all {
		return number(g.Runs) + " of them: " + cause
	}
	return cause
}

func failureWords(s workflows.FailureState) string {
	if s == workflows.FailureUnfinished {
		return "with unfinished work"
	}
	return status{Text: string(s)}.Words()
}

func (list *concerns) addSubscription(s client.SubscriptionInfo) {
	a, hasDead := explain.DeadLetterAlarm(s)
	if hasDead {
		list.addAlarm(a)
	}
	c := list.find("subscription", s.Name)
	if c == nil {
		return
	}
	state := newSubscriptionState(s)
	if state.NeedsCare() {
		c.Marks = append(c.Marks, state.Status)
	}
	if hasDead {
		c.Marks = append(c.Marks, status{plural(s.Dead, "dead letter"), "warn"})
	}
	if s.Pending > 0 {
		c.About = number(s.Pending) + " pending"
	}
	if c.Tone == "warn" {
		c.Cause = sentence(state.Error)
	}
	c.affected = uint64(s.Dead + s.Pending)
}

// Title returns the object's name, or else says which objects the concern is about.
func (c *concern) Title() string {
	switch {
	case c.Name != "":
		return c.Name
	case c.Kind == "node":
		return "Cluster"
	}
	return "Several " + c.Kind + "s"
}

// Incident names the page that says what to do.
func (c *concern) Incident() string {
	switch {
	case len(c.Alarms) > 0:
		return c.Alarms[0].Incident()
	case c.Kind == "workflow":
		return "failing-runs"
	}
	return "unhealthy-node"
}

// tone returns the worst tone of the concerns of one kind, or of all concerns if kind is empty. Without any, it is empty.
func (list concerns) tone(kind string) (tone string) {
	for _, c := range list {
		if (kind == "" || c.Kind == kind) && tone != "bad" {
			tone = c.Tone
		}
	}
	return tone
}
