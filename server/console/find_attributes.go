package console

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// attributesTimeout bounds the search of attributes, which asks an index once for each attribute.
const attributesTimeout = 2 * time.Second

// findByAttribute returns the runs that have an attribute with the value, apart from those that are found already.
// unfinished has the lists that may have more such runs.
func findByAttribute(v *visit, text string, found []match) (runs, unfinished []match) {
	if !v.MaySome(core.Read, core.Workflows) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(v.ctx, attributesTimeout)
	defer cancel()
	hurried := *v
	hurried.ctx = ctx
	definitions, _ := v.client.Definitions(ctx) // the search of names reports this error
	for _, filter := range attributeFilters(definitions, text) {
		page, err := firstRuns(&hurried, filter, client.ListOptions{Page: matchesOfKind})
		if err != nil || page.Cursor != "" {
			unfinished = append(unfinished, match{Name: "runs with " + filter, Link: link("runs", "filter", filter)})
		}
		for _, r := range page.Runs {
			isKnown := func(m match) bool { return m.Kind == "run" && m.Name == r.ID }
			if !slices.ContainsFunc(found, isKnown) && !slices.ContainsFunc(runs, isKnown) {
				runs = append(runs, match{Kind: "run", Name: r.ID, Link: runLink(r.RunID), About: filter + " · " + aboutRun(r), whole: true})
			}
		}
	}
	return runs, unfinished
}

// attributeFilters returns a filter for each declared string or number that can have the value.
func attributeFilters(definitions []workflows.Definition, text string) (filters []string) {
	for _, d := range definitions {
		for name, typ := range d.Attributes {
			value, fits := explain.AttributeValue(text, typ)
			if fits && value != nil && (typ == workflows.TypeString || typ == workflows.TypeNumber) {
				filters = append(filters, attributeFilter(name, value))
			}
		}
	}
	slices.Sort(filters)
	return slices.Compact(filters)
}

func aboutRun(r client.Run) string { return r.Type + ", " + newRunRow(r).State.Text }
