package streams

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// shownCategories is how many categories the page lists by name.
const shownCategories = 12

// usageFactor keeps the categories longer than other results: their sample takes 200 reads, and changes slowly.
const usageFactor = 400

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog, kept *search.Table) {
	catalog.AddPage(ui.Page{Path: "streams", Template: "streams", Section: "streams", Load: loadStreams})
	catalog.AddAction(ui.Action{
		Name: "streams.purge", Label: "Purge", Destructive: true,
		Needs: func(url.Values) []core.Right { return ui.Rights(core.Control, core.Cluster, core.PartRetention) },
		Ask:   askPurge,
		Do:    func(v *ui.Visit, a url.Values) (ui.Outcome, error) { return doPurge(v, kept, a) },
		Command: func(a url.Values) string {
			return shell.Edri("streams purge", a.Get("stream")).Flag("before", a.Get("before")).String()
		},
	})
}

type streamRow struct {
	client.Stream
	Events    event.Revision // from the first that is left to the last
	Purgeable bool
}

type streamsPage struct {
	Rows []streamRow
	List ui.ListFrame

	Categories []explain.Share
	Estimated  bool // the categories are from a sample
	UsageErr   error
}

var streamListing = ui.Listing[client.Stream]{
	Noun:      "stream",
	TimeLabel: "Last event",
	Cursor:    func(r client.Stream) string { return r.Name },
	Columns: []ui.Column[client.Stream]{
		ui.ByValue("name", func(r client.Stream) string { return r.Name }),
		ui.ByValue("revision", func(r client.Stream) event.Revision { return r.Revision }),
		ui.ByValue("last", func(r client.Stream) event.Position { return r.Position }),
	},
}

func loadStreams(v *ui.Visit) (any, error) {
	prefix, after := v.Params.Get("prefix"), v.Params.Get("after")
	p, err := ui.Remember(v, "streams "+v.Params.Encode(), 10*time.Second, func() (p streamsPage, err error) {
		l := streamListing
		if l.Keep, err = lastEventInRange(v); err != nil {
			return p, err
		}
		streams, more, err := v.Client.StreamPage(v.Ctx, prefix, after, ui.ListWindow)
		listed := l.Page(v, streams, more)
		p.List = listed.List
		for _, s := range listed.Rows {
			row := streamRow{Stream: s}
			first, found, err := v.OneEvent(client.Query{Stream: s.Name, To: s.Position})
			if err != nil && event.CodeOf(err) != event.CodeCompacted {
				return p, err
			}
			if found {
				row.Events, row.Purgeable = s.Revision+1-first.Revision, event.CheckUnreserved(s.Name, "") == nil
			}
			p.Rows = append(p.Rows, row)
		}
		return p, err
	})
	if err != nil {
		return nil, err
	}
	usage, err := ui.RememberBy(v, "usage", usageFactor, time.Minute, func() (explain.Usage, error) { return measureUsage(v) })
	p.Categories, p.Estimated, p.UsageErr = explain.Largest(usage.Categories, shownCategories), usage.Estimated, err
	return p, nil
}

// lastEventInRange returns a test for the page's time range, or nil. A list of streams has positions, but no times.
func lastEventInRange(v *ui.Visit) (func(client.Stream) bool, error) {
	within, _ := ui.TimeRangeOf(v.Params) // the list shows the error
	if within == (ui.TimeRange{}) {
		return nil, nil
	}
	first, _, err := v.OneEvent(client.Query{Since: within.Since, Until: within.Until})
	if err != nil {
		return nil, err
	}
	last, _, err := v.OneEvent(client.Query{Since: within.Since, Until: within.Until, Reverse: true})
	return func(s client.Stream) bool {
		return first.Position != 0 && first.Position <= s.Position && (within.Until.IsZero() || s.Position <= last.Position)
	}, err
}

// measureUsage measures the events that the user may read.
func measureUsage(v *ui.Visit) (explain.Usage, error) {
	first, found, err := v.OneEvent(client.Query{})
	if !found {
		return explain.Usage{}, err
	}
	last, found, err := v.OneEvent(client.Query{Reverse: true})
	if !found {
		return explain.Usage{}, err
	}
	return explain.MeasureUsage(v.Ctx, v.Client, first.Position, last.Position)
}

func askPurge(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	s, err := v.Client.Stream(v.Ctx, a.Get("stream"), client.ReadOptions{Consistency: client.AllowStale})
	text := "This deletes the stream's events for good, also those that a subscription has not handled yet."
	if said := purgeConsequences(v, s.Name, s.Revision+1); said != "" {
		text += " If all events go: " + said
	}
	return ui.Dialog{
		Title: "Purge " + s.Name, Harmful: true, Retype: s.Name,
		Text: text,
		Fields: []ui.Field{{
			Name: "before", Label: "First revision to keep", Value: (s.Revision + 1).String(), Required: true,
			Hint: fmt.Sprintf("%d deletes all present events", s.Revision+1),
		}},
	}, err
}

func doPurge(v *ui.Visit, kept *search.Table, a url.Values) (ui.Outcome, error) {
	before, err := strconv.ParseUint(a.Get("before"), 10, 64)
	if err != nil || before < 2 {
		return ui.Outcome{}, event.Errorf(event.CodeInvalid, "the first revision to keep must be 2 or more, not %q", a.Get("before"))
	}
	text := fmt.Sprintf("Purged the events of %s before revision %s.", a.Get("stream"), show.Number(before))
	if said := purgeConsequences(v, a.Get("stream"), event.Revision(before)); said != "" {
		text += " Note: " + said
	}
	err = v.Client.PurgeStream(v.Ctx, a.Get("stream"), event.Revision(before))
	kept.Clear()
	return ui.Outcome{Text: text}, err
}

// purgeConsequences names the readers that a purge concerns. The purge itself reports any error.
func purgeConsequences(v *ui.Visit, stream string, before event.Revision) string {
	preview, _ := v.Client.PreviewPurge(v.Ctx, stream, before)
	lines := explain.Deletion(preview)
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "; ") + "."
}
