package engine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/listing"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Listed is a run of a list.
type Listed struct {
	Run
	Details // without Open
}

// List returns runs that match a filter, up to limit. Where the filter says by equality or
// not at all where to look, the last started are first; where it gives only a range or a
// prefix of an attribute, these with the highest value, and of one value the last started.
// Cursor is empty or that of the page before; more is empty when there are no more. From now
// the filter's times are counted back that say how long ago.
func List(v *core.View, now time.Time, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return ListVisible(v, now, nil, filter, limit, cursor)
}

// ListVisible is List without the runs of the workflows that hides names; nil: none.
func ListVisible(v *core.View, now time.Time, hides func(workflow string) bool, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return listPage(&listing.Lister{View: v, Now: now, Hides: hides, Limit: limit, MaxRows: listing.MaxLooked}, filter, cursor)
}

// ListOldest is ListVisible with the first started runs first, whatever the filter.
func ListOldest(v *core.View, now time.Time, hides func(workflow string) bool, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return listPage(&listing.Lister{View: v, Now: now, Hides: hides, Limit: limit, MaxRows: listing.MaxLooked, OldestFirst: true}, filter, cursor)
}

// listPage collects the runs that l finds, with their details.
func listPage(l *listing.Lister, filter, cursor string) (page []Listed, more string, err error) {
	l.Take = func(r *rows.Run) (int, error) {
		d, err := DetailsOf(l.View, r.Number, false)
		if err != nil {
			return 0, err
		}
		page = append(page, Listed{publicRun(r), d})
		return len(d.Attributes) + len(d.Memo) + len(d.Note) + len(d.Result) + len(d.Failure), nil
	}
	more, err = l.List(filter, cursor)
	return page, more, err
}
