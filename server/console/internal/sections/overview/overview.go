package overview

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// Bounds of the overview.
const (
	shownSubscriptions = 6
	shownEvents        = 8
	// The first concerns leave room for the charts. Later ones are in a fold, up to foldedConcerns in all.
	shownConcerns  = 6
	foldedConcerns = 100
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Template: "overview", Load: loadOverview})
	addIncidents(catalog)
}

type overview struct {
	Sentence, Tone   string
	Concerns, Folded []concernRow
	NoLeader         bool
	Hidden           int // concerns beyond foldedConcerns
	Charts           []chart
	Nodes            []nodeRow
	Version          string
	Archive          *archiveCard

	ReadsSubscriptions bool
	Subscriptions      []health.Subscription
	SubscriptionsErr   error

	Events    []search.Row
	EventsErr error
}

type nodeRow struct{ Name, URL, Role, Tone, Behind, Disk string }

func loadOverview(v *ui.Visit) (any, error) {
	h := v.Health()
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
	o.Concerns, o.Folded = concernRowsOf(v, listed[:shown]), concernRowsOf(v, listed[shown:])
	o.Hidden = len(h.Concerns) - len(listed)
	o.Subscriptions = ui.RowsOf(h.Subscriptions[:min(len(h.Subscriptions), shownSubscriptions)], h.Subscription)
	if v.May(core.Read, core.Cluster, core.PartStatus) {
		o.Nodes = nodeRows(status, h.Nodes)
		if status.LeaderID != "" {
			o.Charts = loadCharts(v)
			o.Archive = loadArchive(v)
		}
	}
	if v.MaySome(core.Read, core.Streams) {
		o.Events, o.EventsErr = search.Latest(v, shownEvents)
	}
	return o, nil
}

// loadCharts returns nothing unless the leader tells its rates in time. The rest of the page matters more.
func loadCharts(v *ui.Visit) []chart {
	ctx, cancel := context.WithTimeout(v.Ctx, health.Within)
	defer cancel()
	samples, err := v.Client.Rates(ctx)
	if err != nil {
		return nil
	}
	return chartsOf(samples)
}

func toneOf(h health.Report) string {
	if !slices.ContainsFunc(h.Nodes, func(n explain.Node) bool { return n.Status.Ready }) {
		return "bad"
	}
	return cmp.Or(h.Concerns.Tone(""), "good")
}

// nodeRows describes the members of a status by their own answers.
func nodeRows(s client.Status, nodes []explain.Node) (rows []nodeRow) {
	for _, m := range s.Members {
		row := nodeRow{Name: health.NodeName(m.ServerID), URL: m.APIURL, Role: "no answer", Tone: "bad", Behind: "–", Disk: "–"}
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
			row.Disk = show.ByteSize(m.Pulse.DiskFree)
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b nodeRow) int { return strings.Compare(a.Name, b.Name) })
	return rows
}
