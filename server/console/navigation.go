package console

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/sections/access"
	"github.com/edri-io/edri/server/console/internal/sections/events"
	"github.com/edri-io/edri/server/console/internal/sections/find"
	"github.com/edri-io/edri/server/console/internal/sections/keys"
	"github.com/edri-io/edri/server/console/internal/sections/links"
	"github.com/edri-io/edri/server/console/internal/sections/overview"
	"github.com/edri-io/edri/server/console/internal/sections/owners"
	"github.com/edri-io/edri/server/console/internal/sections/queues"
	"github.com/edri-io/edri/server/console/internal/sections/runs"
	"github.com/edri-io/edri/server/console/internal/sections/schedules"
	"github.com/edri-io/edri/server/console/internal/sections/streams"
	"github.com/edri-io/edri/server/console/internal/sections/subscriptions"
	"github.com/edri-io/edri/server/console/internal/sections/tunnels"
	"github.com/edri-io/edri/server/console/internal/sections/types"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// section is an entry of the navigation.
type section struct {
	Path, Name string
	// Icon is an SVG path in a square of 16.
	Icon string
	// The entry is for users who may read some object of this kind, or this part of the cluster.
	object core.Object
	part   string
	// verb is the right that the user needs on the object instead of core.Read, or empty.
	verb core.Verb
	// concerns is the kind of the overview's rows that are about the section.
	concerns string
}

var sections = []section{
	{Name: "Overview", Icon: "M1.5 8.5h3l2-5.5 3 10 2-4.5h3"},
	{Path: "events", Name: "Events", Icon: "M9 1.5 3 9h4.5L7 14.5 13 7H8.5z", object: core.Streams},
	{Path: "streams", Name: "Streams", Icon: "M2 4h12M2 8h8M2 12h10", object: core.Streams},
	{Path: "subscriptions", Name: "Subscriptions", Icon: "M2 9.5h3.5l1 2h3l1-2H14v4H2zM8 2v5.5M5.5 5 8 7.5 10.5 5", object: core.Subscriptions, concerns: "subscription"},
	{Path: "runs", Name: "Runs", Icon: "M4 2.5v11L13 8z", object: core.Workflows, concerns: "workflow"},
	{Path: "queues", Name: "Queues", Icon: "M2.5 4v8M5.5 4v8M8.5 8h5M11.5 5.5 14 8l-2.5 2.5", object: core.Queues, concerns: "queue"},
	{Path: "keys", Name: "Keys", Icon: "M8 11a3 3 0 1 1-6 0 3 3 0 0 1 6 0M7.2 8.8 13.5 2.5M11.5 4.5l2 2", object: core.Keys},
	{Path: "schedules", Name: "Schedules", Icon: "M14 8A6 6 0 1 1 2 8a6 6 0 0 1 12 0M8 4.5V8l2.5 1.5", object: core.Schedules, concerns: "schedule"},
	{Path: "types", Name: "Types", Icon: "M6 2.5C3 2.5 5.5 8 2 8c3.5 0 1 5.5 4 5.5M10 2.5c3 0 .5 5.5 4 5.5-3.5 0-1 5.5-4 5.5", object: core.EventTypes},
	{Path: "links", Name: "Links", Icon: "M6.5 11H5a3 3 0 0 1 0-6h1.5M9.5 5H11a3 3 0 0 1 0 6H9.5M5.5 8h5", object: core.Links, concerns: "link"},
	{Path: "tunnels", Name: "Tunnels", Icon: "M2.5 5h11M11 2.5 13.5 5 11 7.5M13.5 11h-11M5 8.5 2.5 11 5 13.5", object: core.Streams},
	{Path: "owners", Name: "Owners", Icon: "M10.75 5a2.75 2.75 0 1 1-5.5 0 2.75 2.75 0 0 1 5.5 0M2.5 14a5.5 4.5 0 0 1 11 0", object: core.Streams, verb: core.Erase},
	{Path: "access", Name: "Access", Icon: "M3 7.5h10V14H3zM5 7.5V5a3 3 0 0 1 6 0v2.5", part: core.PartAccess},
}

func sectionName(path string) string {
	return sections[max(0, slices.IndexFunc(sections, func(s section) bool { return s.Path == path }))].Name
}

// entry is a section as one user sees it.
type entry struct {
	section
	Current bool
	Badge   badge
}

// badge is a number that the section's page shows too. Its tone is that of the section's rows in the overview.
type badge struct {
	Text, Tone string // Text is empty if there is no badge
	Means      string
}

func (s section) badge(h health.Report) badge {
	var n uint64
	b := badge{Tone: h.Concerns.Tone(s.concerns), Means: "to look at"}
	switch s.concerns {
	case "":
		return badge{}
	case "workflow":
		n, b.Means = runs.Unresolved(h.Failures), "unresolved"
	case "subscription":
		n, b.Means = countIf(ui.RowsOf(h.Subscriptions, h.Subscription), health.Subscription.IsTroubled), "failing or paused"
	default:
		n = countIf(h.Concerns, func(c *health.Concern) bool { return c.Kind == s.concerns })
	}
	if n > 0 {
		b.Text = show.Number(n)
	} else if b.Tone != "" { // such as a workflow without a worker
		b.Text, b.Means = "!", "see the overview"
	}
	return b
}

func countIf[T any](list []T, holds func(T) bool) (n uint64) {
	for _, element := range list {
		if holds(element) {
			n++
		}
	}
	return n
}

// menu returns the sections that the user may read. If the rights are unknown, it returns all.
func (v *request) menu(current string) (entries []entry) {
	var found health.Report
	if v.User != nil && v.Ctx.Err() == nil {
		found = v.Health()
	}
	for _, s := range sections {
		_, exists := v.handler.shared.Catalog.Pages[s.Path]
		hidden := s.object != "" && !v.MaySome(cmp.Or(s.verb, core.Read), s.object) || s.part != "" && !v.May(core.Read, core.Cluster, s.part)
		if !exists || hidden && v.User != nil {
			continue
		}
		entries = append(entries, entry{s, s.Path == current, s.badge(found)})
	}
	return entries
}

// newCatalog returns the pages and actions of all sections.
func newCatalog(kept *search.Table) *ui.Catalog {
	catalog := ui.NewCatalog()
	overview.Add(catalog)
	events.Add(catalog, kept)
	streams.Add(catalog, kept)
	subscriptions.Add(catalog)
	runs.Add(catalog)
	queues.Add(catalog)
	keys.Add(catalog)
	schedules.Add(catalog)
	types.Add(catalog)
	links.Add(catalog)
	tunnels.Add(catalog)
	owners.Add(catalog)
	access.Add(catalog)
	find.Add(catalog)
	return catalog
}
