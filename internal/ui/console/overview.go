package console

import (
	"cmp"
	"context"
	"html/template"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

// Bounds of the overview.
const (
	maxReadSubscriptions = 1000
	shownAlarms          = 12
	shownSubscriptions   = 6
	shownEvents          = 8
	// healthWithin bounds the calls for the alarms, which every page counts in its navigation.
	healthWithin = 2 * statusTimeout
)

func init() { addPage(page{Template: "overview", Load: loadOverview}) }

// health is what needs a person.
type health struct {
	Nodes         []explain.Node
	Alarms        []explain.Alarm
	Subscriptions []client.SubscriptionInfo
	Failures      client.Failures
	Err           error // of reading the subscriptions
}

func (v *visit) health() health {
	if v.knownHealth == nil {
		h, _ := remember(v, "health", 5*time.Second, func() (health, error) { return v.readHealth(), nil })
		v.knownHealth = &h
	}
	return *v.knownHealth
}

// MissingPermissions returns the alarms about permissions that block a workflow, subscription or schedule.
func (v *visit) MissingPermissions(kind, name string) []string {
	return explain.MissingPermissions(v.health().Alarms, kind, name)
}

func (v *visit) readHealth() (h health) {
	h.Nodes = explain.AskNodes(v.ctx, v.client, statusTimeout)
	h.Alarms = explain.Alarms(h.Nodes)
	if s, _ := explain.Members(h.Nodes); s.LeaderID != "" && v.MaySome(core.Read, core.Workflows) {
		v.addFailures(&h)
	}
	if !v.MaySome(core.Read, core.Subscriptions) {
		return h
	}
	if s, _ := explain.Members(h.Nodes); s.LeaderID == "" { // the call would wait for one
		h.Err = event.Errorf(event.CodeNotLeader, "only the leader knows the members of subscriptions")
		return h
	}
	ctx, cancel := context.WithTimeout(v.ctx, healthWithin)
	defer cancel()
	h.Subscriptions, _, h.Err = take(v.client.Subscriptions(ctx, "", client.Stale), maxReadSubscriptions)
	for _, s := range h.Subscriptions {
		if a, has := explain.DeadLetterAlarm(s); has {
			h.Alarms = append(h.Alarms, a)
		}
	}
	slices.SortStableFunc(h.Subscriptions, func(a, b client.SubscriptionInfo) int {
		return cmp.Compare(b.Behind+uint64(b.Pending), a.Behind+uint64(a.Pending))
	})
	return h
}

// addFailures adds warnings of the failing runs that no alarm shows to the reader.
func (v *visit) addFailures(h *health) {
	ctx, cancel := context.WithTimeout(v.ctx, healthWithin)
	defer cancel()
	h.Failures, _ = v.client.Failures(ctx, "") // an older or a slow leader still tells its alarms
	if !slices.ContainsFunc(h.Alarms, func(a explain.Alarm) bool { return a.Kind == "failure" }) {
		for i := range h.Failures.Counts {
			h.Failures.Counts[i].Alarmed = 0
		}
	}
	h.Alarms = append(h.Alarms, explain.FailureWarnings(h.Failures)...)
}

type overview struct {
	Sentence, Tone string
	Alarms         []alarmCard
	NoLeader       bool
	Hidden         int // alarms beyond shownAlarms
	Charts         []chart
	Nodes          []nodeRow
	Version        string
	Archive        *archiveCard

	ReadsSubscriptions bool
	Subscriptions      []subscriptionRow
	SubscriptionsErr   error

	Events    []eventRow
	EventsErr error
}

type alarmCard struct {
	explain.Alarm
	Title, Detail string
	Link, Label   string // the alarm's place
	Button        template.HTML
}

type nodeRow struct{ Name, URL, Role, Tone, Behind, Disk string }

type subscriptionRow struct {
	Name, State, Oldest string
	Members, Dead       int
	Behind              uint64
}

func loadOverview(v *visit) (any, error) {
	h := v.health()
	status, answered := explain.Members(h.Nodes)
	if err := h.Nodes[0].Err; !answered && event.CodeOf(err) == event.CodeDenied {
		return nil, err
	}
	if !answered {
		return nil, event.Errorf(event.CodeUnavailable, "no node answers: %v", h.Nodes[0].Err)
	}
	o := overview{
		Sentence: explain.Health(h.Nodes, h.Alarms), Tone: toneOf(h), Version: status.Version,
		ReadsSubscriptions: v.MaySome(core.Read, core.Subscriptions), SubscriptionsErr: h.Err,
		Hidden: max(0, len(h.Alarms)-shownAlarms), NoLeader: status.LeaderID == "" && !explain.IsHidden(status),
	}
	for _, a := range h.Alarms[:len(h.Alarms)-o.Hidden] {
		o.Alarms = append(o.Alarms, v.alarmCard(a))
	}
	for _, s := range h.Subscriptions[:min(len(h.Subscriptions), shownSubscriptions)] {
		o.Subscriptions = append(o.Subscriptions, newSubscriptionRow(s))
	}
	if v.May(core.Read, core.Cluster, core.PartStatus) {
		o.Nodes = nodeRows(status, h.Nodes)
		if status.LeaderID != "" {
			o.Charts = v.charts()
			o.Archive = v.archive()
		}
	}
	if v.MaySome(core.Read, core.Streams) {
		o.Events, o.EventsErr = v.latestEvents(shownEvents)
	}
	return o, nil
}

// charts returns nothing unless the leader tells its rates in time. The rest of the page matters more.
func (v *visit) charts() []chart {
	ctx, cancel := context.WithTimeout(v.ctx, healthWithin)
	defer cancel()
	samples, err := v.client.Rates(ctx)
	if err != nil {
		return nil
	}
	return chartsOf(samples)
}

func toneOf(h health) string {
	switch {
	case slices.ContainsFunc(h.Alarms, func(a explain.Alarm) bool { return !a.Warning }),
		!slices.ContainsFunc(h.Nodes, func(n explain.Node) bool { return n.Status.Ready }):
		return "bad"
	case len(h.Alarms) > 0, slices.ContainsFunc(h.Nodes, func(n explain.Node) bool { return !n.Status.Ready }):
		return "warn"
	}
	return "good"
}

func (v *visit) alarmCard(a explain.Alarm) alarmCard {
	c := alarmCard{Alarm: a, Title: strings.ToUpper(a.Text[:1]) + a.Text[1:] + "."}
	if a.Text[0] >= utf8.RuneSelf {
		c.Title = a.Text
	}
	switch {
	case a.Kind == "node":
	case a.Kind == "failure":
		if title, example, found := strings.Cut(strings.TrimSuffix(c.Title, "."), ". The first is "); found {
			c.Title, c.Detail = title+".", "The first is "+example
		}
		if v.MaySome(core.Read, core.Workflows) {
			c.Link, c.Label = link("failures", "type", a.Name), "Show the failures"
		}
		if g, found := onlyGroup(v.health().Failures, a.Name); found {
			row := newFailureRow(g, v.health().Failures.RepairsInBulk)
			c.Button = v.ButtonWith("Retry all", row.Retry, row.Args)
		}
	case a.Kind == "workflow":
		filter := `status = "running"`
		if strings.Contains(a.Command, "failing") {
			filter += " and failing = true"
		}
		if a.Name != "" {
			filter += " and type = " + explain.FilterText(a.Name)
		}
		if v.MaySome(core.Read, core.Workflows) {
			c.Link, c.Label = link("runs", "filter", filter), "Show the runs"
		}
		if a.Retry {
			c.Button = v.ButtonAs("Retry all", "run.retry", "type", a.Name, "filter", filter+" and paused = true")
		}
	case a.Name == "":
		c.Link, c.Label = link(a.Kind+"s"), "Show the "+a.Kind+"s"
	case v.May(core.Read, core.Object(a.Kind+"s"), a.Name):
		c.Link, c.Label = link(a.Kind, "name", a.Name), "Show the "+a.Kind
	}
	c.shortenTitle()
	return c
}

// shortenTitle moves the cause out of a title that would take several lines.
func (c *alarmCard) shortenTitle() {
	const longest = 120
	title, cause, found := strings.Cut(c.Title, ": ")
	if found && c.Kind != "failure" && len(c.Title) > longest {
		c.Title = title + ":"
		c.Detail = cause
	}
}

func newSubscriptionRow(s client.SubscriptionInfo) subscriptionRow {
	row := subscriptionRow{Name: s.Name, Members: s.Members, Dead: s.Dead, Behind: s.Behind + uint64(s.Pending), Oldest: "–"}
	if state := newSubscriptionState(s).Status; state.Tone == "warn" || state.Tone == "bad" {
		row.State = state.Text
	}
	if !s.OldestStamp.IsZero() {
		row.Oldest = duration(max(0, time.Since(s.OldestStamp)))
	}
	return row
}

// nodeRows describes the members of a status by their own answers.
func nodeRows(s client.Status, nodes []explain.Node) (rows []nodeRow) {
	for _, m := range s.Members {
		name := strings.TrimSuffix(m.ServerID, path.Ext(m.ServerID)) // without the random id
		row := nodeRow{Name: name, URL: m.APIURL, Role: "no answer", Tone: "bad", Behind: "–", Disk: "–"}
		if i := slices.IndexFunc(nodes, func(n explain.Node) bool { return n.Status.NodeID == m.ServerID }); i >= 0 {
			switch own := nodes[i].Status; {
			case !own.Ready:
				row.Role, row.Tone = "not ready", "warn"
			case own.Role == "leader":
				row.Role, row.Tone = own.Role, "good"
			default:
				row.Role, row.Tone = own.Role, ""
			}
		}
		if lag := explain.Lag(s, m); lag != "-" && !m.Leader {
			row.Behind = lag
		}
		if m.Pulse.DiskTotal > 0 {
			row.Disk = byteSize(m.Pulse.DiskFree)
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b nodeRow) int { return strings.Compare(a.Name, b.Name) })
	return rows
}
