package find

import (
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/sections/runs"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

const maxSearchedBuckets = 20

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "find", Template: "find", Section: "find", Load: loadFind})
}

// match is a thing that has the searched name.
type match struct {
	Kind, Name, Link string
	About            string
	whole            bool // the search is its whole name
}

// loadFind opens the only thing with a name, or lists the candidates.
func loadFind(v *ui.Visit) (any, error) {
	text := strings.TrimSpace(v.Params.Get("q"))
	if text == "" {
		return nil, ui.Redirect(show.Base)
	}
	v.Title, v.Still = "Find "+show.Short(40, text), true
	found, err := findWhole(v, text)
	if err != nil {
		return nil, err
	}
	byAttribute, unfinished := findByAttribute(v, text, found)
	found = append(found, byAttribute...)
	isNumber := ui.ErrorOf(ui.ParsePosition(text)) == nil
	if len(found) == 1 && !isNumber {
		return nil, ui.Redirect(found[0].Link)
	}
	p := findParts(v, text, found)
	p.Unfinished = append(unfinished, p.Unfinished...)
	var meant []match
	for _, m := range p.Matches {
		// A number is a position, and may also be the end of a name such as order-17.
		if m.whole || isNumber && strings.TrimRight(m.Name, "0123456789")+text == m.Name {
			meant = append(meant, m)
		}
	}
	if len(meant) == 1 && meant[0].whole {
		return nil, ui.Redirect(meant[0].Link)
	}
	return p, nil
}

// findWhole looks a name up as each kind of thing. It fails only if the cluster cannot answer.
func findWhole(v *ui.Visit, text string) (found []match, failure error) {
	try := func(kind, name, link string, lookUp func() error) {
		if failure != nil {
			return
		}
		switch err := lookUp(); event.CodeOf(err) {
		case "":
			found = append(found, match{Kind: kind, Name: name, Link: link, whole: true})
		case event.CodeUnavailable, event.CodeNotLeader, event.CodeDeadlineExceeded:
			failure = err
		}
	}
	c, ctx := v.Client, v.Ctx
	key := func(bucket, key string) {
		try("key", bucket+"/"+key, show.Link("key", "bucket", bucket, "key", key), func() error {
			return ui.ErrorOf(c.Bucket(bucket).Get(ctx, key, client.KeyReadOptions{}))
		})
	}
	if position, err := ui.ParsePosition(text); err == nil {
		try("event", show.Number(position), show.Link("event", "position", position), func() error {
			return ui.ErrorOf(c.Get(ctx, position, client.ReadOptions{Consistency: client.AllowStale}))
		})
	}
	try("run", text, show.Link("run", "id", text), func() error { return ui.ErrorOf(c.Run(ctx, client.RunID{ID: text}, client.AllowStale)) })
	if run, err := runs.ParseRef(text); err == nil {
		try("run", text, runs.Link(run), func() error { return ui.ErrorOf(c.Run(ctx, run, client.AllowStale)) })
	}
	try("stream", text, show.Link("events", "stream", text), func() error {
		return ui.ErrorOf(c.Stream(ctx, text, client.ReadOptions{Consistency: client.AllowStale}))
	})
	try("subscription", text, show.Link("subscription", "name", text), func() error { return ui.ErrorOf(c.Subscription(ctx, text, client.AllowStale)) })
	try("schedule", text, show.Link("schedule", "name", text), func() error { return ui.ErrorOf(c.Schedule(ctx, text, client.AllowStale)) })
	try("type", text, show.Link("type", "name", text), func() error { return ui.ErrorOf(c.EventType(ctx, text, 0)) })
	for _, by := range []struct {
		kind, filter string
		query        client.Query
	}{
		{"events of type", "type", client.Query{Type: text}},
		// The events of runs and keys repeat their names, which would make each of them ambiguous.
		{"subject", "subject", client.Query{Subject: text, HideOwn: true}},
		{"correlation", "correlation", client.Query{Correlation: text, HideOwn: true}},
	} {
		try(by.kind, text, show.Link("events", by.filter, text), func() error { return hasEvents(v, by.query) })
	}
	if bucket, name, both := strings.Cut(text, " / "); both { // as in the heading of a key's page
		key(bucket, name)
	}
	if bucket, name, both := strings.Cut(text, "/"); both {
		key(bucket, name)
	}
	buckets, _, _ := ui.Take(c.Buckets(ctx, "", client.KeyReadOptions{}), maxSearchedBuckets) // the user may lack the right
	for _, b := range buckets {
		key(b.Name, text)
	}
	return found, failure
}

// hasEvents returns not_found unless an event matches a query.
func hasEvents(v *ui.Visit, q client.Query) error {
	q.Reverse = true
	found, err := search.Events(v, q, 1, eventsSearched)
	if err == nil && len(found.Rows) == 0 {
		return event.Errorf(event.CodeNotFound, "no event matches")
	}
	return err
}
