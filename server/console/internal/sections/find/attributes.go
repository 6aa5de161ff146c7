package find

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/console/internal/sections/runs"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// attributesTimeout bounds the search of attributes, which asks an index once for each attribute.
const attributesTimeout = 2 * time.Second

// findByAttribute returns the runs that have an attribute with the value, apart from those that are found already.
// unfinished has the lists that may have more such runs.
func findByAttribute(v *ui.Visit, text string, found []match) (hits, unfinished []match) {
	if !v.MaySome(core.Read, core.Workflows) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(v.Ctx, attributesTimeout)
	defer cancel()
	hurried := *v
	hurried.Ctx = ctx
	definitions, _ := v.Client.Definitions(ctx) // the search of names reports this error
	for _, filter := range attributeFilters(definitions, text) {
		page, err := runs.FirstPage(&hurried, filter, client.ListOptions{Page: matchesOfKind})
		if err != nil || page.Cursor != "" {
			unfinished = append(unfinished, match{Name: "runs with " + filter, Link: show.Link("runs", "filter", filter)})
		}
		for _, r := range page.Runs {
			isKnown := func(m match) bool { return m.Kind == "run" && m.Name == r.ID }
			if !slices.ContainsFunc(found, isKnown) && !slices.ContainsFunc(hits, isKnown) {
				hits = append(hits, match{Kind: "run", Name: r.ID, Link: runs.Link(r.RunID), About: filter + " · " + aboutRun(r), whole: true})
			}
		}
	}
	return hits, unfinished
}

// attributeFilters returns a filter for each declared string or number that can have the value.
func attributeFilters(definitions []workflows.Definition, text string) (filters []string) {
	for _, d := range definitions {
		for name, typ := range d.Attributes {
			value, fits := explain.AttributeValue(text, typ)
			if fits && value != nil && (typ == workflows.TypeString || typ == workflows.TypeNumber) {
				filters = append(filters, runs.AttributeFilter(name, value))
			}
		}
	}
	slices.Sort(filters)
	return slices.Compact(filters)
}

func aboutRun(r client.Run) string { return r.Type + ", " + runs.NewRow(r).State.Text }
