package engine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/listing"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Listed is one run in the result of List.
type Listed struct {
	Run
	Details // Details.Open is not filled in
}

// List returns up to limit runs that match a filter.
//
// The newest runs come first, unless the filter narrows the search only by a range or a prefix of an attribute. In
// that case the highest attribute value comes first, and runs with equal values are sorted newest first.
//
// Pass an empty cursor for the first page. The second result is the cursor for the next page, and is empty after the
// last page. Relative times in the filter are counted back from the given time.
func List(v *core.View, now time.Time, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return ListVisible(v, now, nil, filter, limit, cursor)
}

// ListVisible is like List, but omits the workflows for which the callback returns true. The callback may be nil.
func ListVisible(v *core.View, now time.Time, hides func(workflow string) bool, filter string, limit int, cursor string) (page []Listed, more string, err error) {
	return listPage(&listing.Lister{View: v, Now: now, Hides: hides, Limit: limit, MaxRows: listing.MaxLooked}, filter, cursor)
}

// ListOldest is like ListVisible, but always returns the oldest runs first.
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
