package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// Concern is a row of the overview: one node, workflow, subscription or other object that needs a person.
type Concern struct {
	Kind, Name string // Name is empty if the concern is about no single object
	Tone       string // warn or bad
	Marks      []show.Status
	About      string // follows the marks
	Cause      string // one line
	Alarms     []explain.Alarm

	silent   bool   // a node that does not answer
	Affected uint64 // runs or events
}

// Concerns collects the rows.
type Concerns []*Concern

// ConcernsOf returns the rows of the overview, the most urgent first.
func ConcernsOf(h *Report) Concerns {
	var list Concerns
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
			c.Cause = show.Sentence(c.Alarms[0].Text)
		}
	}
	slices.SortStableFunc(list, func(a, b *Concern) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.Affected, a.Affected), strings.Compare(a.Name, b.Name))
	})
	return list
}

// rank is lower for a more urgent concern. Trouble with nodes comes first, since it may cause the rest.
func (c *Concern) rank() int {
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

// Find returns an object's concern, or nil.
func (list Concerns) Find(kind, name string) *Concern {
	if i := slices.IndexFunc(list, func(c *Concern) bool { return c.Kind == kind && c.Name == name }); i >= 0 && name != "" {
		return list[i]
	}
	return nil
}

// row returns an object's row, which it adds if it is missing.
func (list *Concerns) row(kind, name string) *Concern {
	c := list.Find(kind, name)
	if c == nil {
		c = &Concern{Kind: kind, Name: name, Tone: "warn"}
		*list = append(*list, c)
	}
	return c
}

func (list *Concerns) addNodes(nodes []explain.Node) {
	cluster, _ := explain.Members(nodes)
	for _, n := range nodes {
		switch {
		case n.Err != nil:
			c := list.row("node", n.URL)
			if i := slices.IndexFunc(cluster.Members, func(m client.Member) bool { return m.APIURL == n.URL }); i >= 0 {
				c.Name, c.About = NodeName(cluster.Members[i].ServerID), n.URL
			}
			c.Tone, c.Marks, c.silent = "bad", []show.Status{{Text: "no answer", Tone: "bad"}}, true
			c.Cause = "Check that its process runs, and that the network reaches it."
		case !n.Status.Ready && cluster.LeaderID != "": // without a leader no node is ready, and the heading says so
			c := list.row("node", cmp.Or(NodeName(n.Status.NodeID), n.URL))
			c.Marks, c.Cause = []show.Status{{Text: "not ready", Tone: "warn"}}, "It has no leader, or has not caught up yet."
		}
	}
}

func (list *Concerns) addAlarm(a explain.Alarm) {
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
func (list *Concerns) addFailures(f client.Failures) {
	for _, a := range explain.FailureWarnings(client.Failures{Counts: f.Counts}) {
		if c := list.Find("workflow", a.Name); c == nil || !slices.ContainsFunc(c.Alarms, IsFailure) {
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

// IsFailure reports whether an alarm is about failed runs.
func IsFailure(a explain.Alarm) bool { return a.Kind == "failure" }

func (c *Concern) describeFailures(f client.Failures) {
	var states []string
	for _, n := range f.Counts {
		if n.Workflow == c.Name && n.Runs > 0 {
			c.Affected += n.Runs
			states = append(states, show.Number(n.Runs)+" "+failureWords(n.State))
		}
	}
	if c.Affected == 0 {
		return
	}
	c.Marks, c.About = []show.Status{{Text: show.Number(c.Affected) + " unresolved", Tone: c.Tone}}, strings.Join(states, ", ")
	if i := slices.IndexFunc(c.Alarms, func(a explain.Alarm) bool { return !IsFailure(a) }); i >= 0 {
		c.Cause = show.Sentence(c.Alarms[i].Text) // a missing worker or permission would block every repair
		return
	}
	if i := slices.IndexFunc(f.Groups, func(g client.FailureGroup) bool { return g.Workflow == c.Name }); i >= 0 {
		c.Cause = causeOf(f.Groups[i], c.Affected)
	}
}

// causeOf describes the largest group of a workflow's unresolved runs.
func causeOf(g client.FailureGroup, all uint64) string {
	cause := cmp.Or(gist.Error(g.Error), g.Unfinished)
	if g.Runs < all {
		return show.Number(g.Runs) + " of them: " + cause
	}
	return cause
}

func failureWords(s workflows.FailureState) string {
	if s == workflows.FailureUnfinished {
		return "with unfinished work"
	}
	return show.Status{Text: string(s)}.Words()
}

func (list *Concerns) addSubscription(s client.SubscriptionInfo) {
	a, hasDead := explain.DeadLetterAlarm(s)
	if hasDead {
		list.addAlarm(a)
	}
	c := list.Find("subscription", s.Name)
	if c == nil {
		return
	}
	state := StateOf(s)
	if state.NeedsCare() {
		c.Marks = append(c.Marks, state.Status)
	}
	if hasDead {
		c.Marks = append(c.Marks, show.Status{Text: show.Plural(s.Dead, "dead letter"), Tone: "warn"})
	}
	if s.Pending > 0 {
		c.About = show.Number(s.Pending) + " pending"
	}
	if c.Tone == "warn" {
		c.Cause = show.Sentence(state.Error)
	}
	c.Affected = uint64(s.Dead + s.Pending)
}

// Title returns the object's name, or else says which objects the concern is about.
func (c *Concern) Title() string {
	switch {
	case c.Name != "":
		return c.Name
	case c.Kind == "node":
		return "Cluster"
	}
	return "Several " + c.Kind + "s"
}

// Incident names the page that says what to do.
func (c *Concern) Incident() string {
	switch {
	case len(c.Alarms) > 0:
		return c.Alarms[0].Incident()
	case c.Kind == "workflow":
		return "failing-runs"
	}
	return "unhealthy-node"
}

// Tone returns the worst tone of the concerns of one kind, or of all concerns if kind is empty. Without any, it is empty.
func (list Concerns) Tone(kind string) (tone string) {
	for _, c := range list {
		if (kind == "" || c.Kind == kind) && tone != "bad" {
			tone = c.Tone
		}
	}
	return tone
}
