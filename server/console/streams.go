package console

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
	"github.com/edri-io/edri/server/explain"
)

// shownCategories is how many categories the page lists by name.
const shownCategories = 12

// usageFactor keeps the categories longer than other results: their sample takes 200 reads, and changes slowly.
const usageFactor = 400

// addStreams adds the section's pages and actions to a catalog.
func addStreams(catalog *Catalog, kept *searches) {
	catalog.AddPage(page{Path: "streams", Template: "streams", Section: "streams", Load: loadStreams})
	catalog.AddAction(action{
		Name: "streams.purge", Label: "Purge", Destructive: true,
		Needs: func(url.Values) []core.Right { return rights(core.Control, core.Cluster, core.PartRetention) },
		Ask:   askPurge,
		Do:    func(v *visit, a url.Values) (outcome, error) { return doPurge(v, kept, a) },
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
	List listFrame

	Categories []explain.Share
	Estimated  bool // the categories are from a sample
	UsageErr   error
}

var streamListing = listing[client.Stream]{
	noun:      "stream",
	timeLabel: "Last event",
	cursor:    func(r client.Stream) string { return r.Name },
	columns: []column[client.Stream]{
		byValue("name", func(r client.Stream) string { return r.Name }),
		byValue("revision", func(r client.Stream) event.Revision { return r.Revision }),
		byValue("last", func(r client.Stream) event.Position { return r.Position }),
	},
}

func loadStreams(v *visit) (any, error) {
	prefix, after := v.query.Get("prefix"), v.query.Get("after")
	p, err := remember(v, "streams "+v.query.Encode(), 10*time.Second, func() (p streamsPage, err error) {
		l := streamListing
		if l.keep, err = lastEventInRange(v); err != nil {
			return p, err
		}
		streams, more, err := v.client.StreamPage(v.ctx, prefix, after, listWindow)
		listed := l.page(v, streams, more)
		p.List = listed.List
		for _, s := range listed.Rows {
			row := streamRow{Stream: s}
			first, found, err := v.oneEvent(client.Query{Stream: s.Name, To: s.Position})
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
	usage, err := rememberBy(v, "usage", usageFactor, time.Minute, func() (explain.Usage, error) { return measureUsage(v) })
	p.Categories, p.Estimated, p.UsageErr = explain.Largest(usage.Categories, shownCategories), usage.Estimated, err
	return p, nil
}

// lastEventInRange returns a test for the page's time range, or nil. A list of streams has positions, but no times.
func lastEventInRange(v *visit) (func(client.Stream) bool, error) {
	within, _ := timeRangeOf(v.query) // the list shows the error
	if within == (timeRange{}) {
		return nil, nil
	}
	first, _, err := v.oneEvent(client.Query{Since: within.since, Until: within.until})
	if err != nil {
		return nil, err
	}
	last, _, err := v.oneEvent(client.Query{Since: within.since, Until: within.until, Reverse: true})
	return func(s client.Stream) bool {
		return first.Position != 0 && first.Position <= s.Position && (within.until.IsZero() || s.Position <= last.Position)
	}, err
}

// measureUsage measures the events that the user may read.
func measureUsage(v *visit) (explain.Usage, error) {
	first, found, err := v.oneEvent(client.Query{})
	if !found {
		return explain.Usage{}, err
	}
	last, found, err := v.oneEvent(client.Query{Reverse: true})
	if !found {
		return explain.Usage{}, err
	}
	return explain.MeasureUsage(v.ctx, v.client, first.Position, last.Position)
}

func askPurge(v *visit, a url.Values) (dialog, error) {
	s, err := v.client.Stream(v.ctx, a.Get("stream"), client.ReadOptions{Consistency: client.AllowStale})
	text := "This deletes the stream's events for good, also those that a subscription has not handled yet."
	if said := purgeConsequences(v, s.Name, s.Revision+1); said != "" {
		text += " If all events go: " + said
	}
	return dialog{
		Title: "Purge " + s.Name, Harmful: true, Retype: s.Name,
		Text: text,
		Fields: []field{{
			Name: "before", Label: "First revision to keep", Value: (s.Revision + 1).String(), Required: true,
			Hint: fmt.Sprintf("%d deletes all present events", s.Revision+1),
		}},
	}, err
}

func doPurge(v *visit, kept *searches, a url.Values) (outcome, error) {
	before, err := strconv.ParseUint(a.Get("before"), 10, 64)
	if err != nil || before < 2 {
		return outcome{}, event.Errorf(event.CodeInvalid, "the first revision to keep must be 2 or more, not %q", a.Get("before"))
	}
	text := fmt.Sprintf("Purged the events of %s before revision %s.", a.Get("stream"), number(before))
	if said := purgeConsequences(v, a.Get("stream"), event.Revision(before)); said != "" {
		text += " Note: " + said
	}
	err = v.client.PurgeStream(v.ctx, a.Get("stream"), event.Revision(before))
	kept.clear()
	return outcome{Text: text}, err
}

// purgeConsequences names the readers that a purge concerns. The purge itself reports any error.
func purgeConsequences(v *visit, stream string, before event.Revision) string {
	preview, _ := v.client.PreviewPurge(v.ctx, stream, before)
	lines := explain.Deletion(preview)
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "; ") + "."
}
