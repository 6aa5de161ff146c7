package console

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Bounds of the overview.
const (
	maxReadSubscriptions = 1000
	shownSubscriptions   = 6
	shownEvents          = 8
	// The first concerns leave room for the charts. Later ones are in a fold, up to foldedConcerns in all.
	shownConcerns  = 6
	foldedConcerns = 100
	// healthWithin bounds the calls for the alarms, which every page counts in its navigation.
	healthWithin = 2 * statusTimeout
)

// errQuorumInDoubt keeps a result from being remembered. Its nodes may still name a leader that they have since lost.
var errQuorumInDoubt = errors.New("neither the leader nor a majority of the nodes has answered")

func init() { addPage(page{Template: "overview", Load: loadOverview}) }

// health is what needs a person.
type health struct {
	Nodes         []explain.Node
	Alarms        []explain.Alarm
	Subscriptions []client.SubscriptionInfo
	Failures      client.Failures
	Concerns      concerns
	Err           error // of reading the subscriptions
}

func (v *visit) health() health {
	if v.knownHealth == nil {
		h, _ := remember(v, "health", 5*time.Second, func() (health, error) {
			began := time.Now()
			h := v.readHealth()
			h.Concerns = concernsOf(&h)
			if time.Since(began) >= healthWithin && !majorityAnswers(h.Nodes) {
				return h, errQuorumInDoubt
			}
			return h, nil
		})
		v.knownHealth = &h
	}
	return *v.knownHealth
}

func majorityAnswers(nodes []explain.Node) bool {
	answered := 0
	for _, n := range nodes {
		if n.Err == nil {
			answered++
		}
	}
	return 2*answered > len(nodes)
}

// MissingPermissions returns the alarms about permissions that block a workflow.
func (v *visit) MissingPermissions(kind, name string) []string {
	return explain.MissingPermissions(v.health().Alarms, kind, name)
}

// Alarms returns the alarms that make an object red in the overview.
func (v *visit) Alarms(kind, name string) []explain.Alarm {
	return slices.DeleteFunc(slices.Clone(v.health().Alarms), func(a explain.Alarm) bool { return a.Kind != kind || a.Name != name })
}

// WithAlarm returns the status of an object, which is red if the object is red in the overview.
func (v *visit) WithAlarm(kind, name string, s status) status {
	return v.health().withAlarm(kind, name, s)
}

func (h health) withAlarm(kind, name string, s status) status {
	if c := h.Concerns.find(kind, name); c != nil && c.Tone == "bad" && s.Tone != "bad" {
		return status{s.Text + ", alarm", "bad"}
	}
	return s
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
	h.Subscriptions, _, h.Err = take(v.client.Subscriptions(ctx, "", client.AllowStale), maxReadSubscriptions)
	slices.SortStableFunc(h.Subscriptions, func(a, b client.SubscriptionInfo) int {
		return cmp.Or(cmp.Compare(b.Behind, a.Behind), cmp.Compare(b.Pending, a.Pending))
	})
	return h
}

// addFailures reads the unresolved failures. A run counts as alarmed only if the reader sees such alarms.
func (v *visit) addFailures(h *health) {
	ctx, cancel := context.WithTimeout(v.ctx, healthWithin)
	defer cancel()
	h.Failures, _ = v.client.Failures(ctx, "") // a slow leader still tells its alarms
	if !slices.ContainsFunc(h.Alarms, isFailure) {
		for i := range h.Failures.Counts {
			h.Failures.Counts[i].Alarmed = 0
		}
	}
}

type overview struct {
	Sentence, Tone   string
	Concerns, Folded concerns
	NoLeader         bool
	Hidden           int // concerns beyond foldedConcerns
	Charts           []chart
	Nodes            []nodeRow
	Version          string
	Archive          *archiveCard

	ReadsSubscriptions bool
	Subscriptions      []subscriptionState
	SubscriptionsErr   error

	Events    []eventRow
	EventsErr error
}

type nodeRow struct{ Name, URL, Role, Tone, Behind, Disk string }

func loadOverview(v *visit) (any, error) {
	h := v.health()
	status, answered := explain.Members(h.Nodes)
	if err := h.Nodes[0].Err; !answered && event.CodeOf(err) == event.CodeDenied {
		return nil, err
	}
	if !answered {
		return nil, event.Errorf(event.CodeUnavailable, "no node answers: %s", explain.ErrorText(h.Nodes[0].Err))
	}
	o := overview{
		Sentence: explain.Health(h.Nodes, len(h.Concerns)), Tone: toneOf(h), Version: status.Version,
		ReadsSubscriptions: v.MaySome(core.Read, core.Subscriptions), SubscriptionsErr: h.Err,
		NoLeader: status.LeaderID == "" && !explain.IsHidden(status),
	}
	listed := h.Concerns[:min(len(h.Concerns), foldedConcerns)]
	shown := min(len(listed), shownConcerns)
	o.Concerns, o.Folded, o.Hidden = listed[:shown], listed[shown:], len(h.Concerns)-len(listed)
	o.Subscriptions = rowsOf(h.Subscriptions[:min(len(h.Subscriptions), shownSubscriptions)], h.subscriptionState)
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

// concernRows is the data of the template "concerns".
type concernRows struct {
	Visit *visit
	Rows  concerns
}

// Listing returns the data with which a template lists some concerns.
func (v *visit) Listing(rows concerns) concernRows { return concernRows{v, rows} }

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
	if !slices.ContainsFunc(h.Nodes, func(n explain.Node) bool { return n.Status.Ready }) {
		return "bad"
	}
	return cmp.Or(h.Concerns.tone(""), "good")
}

// nodeName returns a node's id without its random part.
func nodeName(id string) string { return strings.TrimSuffix(id, path.Ext(id)) }

// nodeRows describes the members of a status by their own answers.
func nodeRows(s client.Status, nodes []explain.Node) (rows []nodeRow) {
	for _, m := range s.Members {
		row := nodeRow{Name: nodeName(m.ServerID), URL: m.APIURL, Role: "no answer", Tone: "bad", Behind: "–", Disk: "–"}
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
