package ui

import (
	"cmp"
	"fmt"
	"html/template"
	"iter"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
)

// ListWindow is how many rows a list reads to count, filter and sort them. A longer list is shown window
// by window. The parameter "after" chooses the window, and "skip" the page in it.
const ListWindow = 1000

// Listing describes a list that the cluster returns in one order only. Events and runs do not need it.
type Listing[T any] struct {
	Noun    string
	Columns []Column[T]    // the first has the cluster's order
	Cursor  func(T) string // continues the list after a row; nil: the cluster returns all rows at once
	// Time is what the time range goes by, and TimeLabel says so; nil: the caller applies the range, if it has a label.
	Time      func(T) time.Time
	TimeLabel string
	Keep      func(T) bool // nil: all rows
}

// Column is an order of a list. The parameter "order" has its name, with a minus for the descending order.
type Column[T any] struct {
	name    string
	compare func(a, b T) int
}

// ByValue sorts rows by a value.
func ByValue[T any, V cmp.Ordered](name string, value func(T) V) Column[T] {
	return Column[T]{name, func(a, b T) int { return cmp.Compare(value(a), value(b)) }}
}

// ByTime puts rows without a time after the latest.
func ByTime[T any](name string, value func(T) time.Time) Column[T] {
	never := time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
	return Column[T]{name, func(a, b T) int { return cmp.Or(value(a), never).Compare(cmp.Or(value(b), never)) }}
}

// ListPage is one page of a list.
type ListPage[T any] struct {
	Rows []T
	List ListFrame
}

// ListFrame is what the templates "list-head" and "more" show around the rows.
type ListFrame struct {
	Paging
	Noun      string
	Count     int  // of the window's rows that match
	Read      int  // all rows of the window
	Partial   bool // the list has other windows
	TimeLabel string
	Err       error // of the time range
	Query     url.Values
	Path      string
	order     string
}

// Page filters and sorts a window in place, and returns the page that the address asks for. more says that
// another window follows.
func (l Listing[T]) Page(v *Visit, rows []T, more bool) ListPage[T] {
	f := ListFrame{
		Noun: l.Noun, Read: len(rows), Partial: more || v.Query("after") != "", TimeLabel: l.TimeLabel,
		Query: v.Params, Path: v.Request.URL.Path, order: cmp.Or(v.Query("order"), l.Columns[0].name),
	}
	if more && len(rows) > 0 {
		f.Next = v.With("after", l.Cursor(rows[len(rows)-1]), "skip", "")
	}
	rows, f.Err = l.filter(v, rows)
	f.Count = len(rows)
	l.Sort(rows, f.order)

	skip, _ := NumberOf(v.Params, "skip") // a wrong number gives the first page
	if skip >= uint64(len(rows)) {        // the list has shrunk, so its last page is shown
		skip = uint64(max(len(rows)-1, 0) / PageSize * PageSize)
	}
	if skip > 0 || v.Query("after") != "" {
		f.First = v.With("after", "", "skip", "")
	}
	rows = rows[skip:]
	if len(rows) > PageSize {
		rows = rows[:PageSize]
		f.Next = v.With("skip", skip+PageSize)
	}
	return ListPage[T]{rows, f}
}

func (l Listing[T]) filter(v *Visit, rows []T) ([]T, error) {
	if l.Keep != nil {
		rows = slices.DeleteFunc(rows, func(row T) bool { return !l.Keep(row) })
	}
	if l.TimeLabel == "" {
		return rows, nil
	}
	within, err := TimeRangeOf(v.Params)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rows, func(row T) bool { return l.Time != nil && !within.Has(l.Time(row)) }), nil
}

// Sort sorts rows by the column that order names. An unknown name changes nothing.
func (l Listing[T]) Sort(rows []T, order string) {
	for _, c := range l.Columns {
		switch order {
		case c.name:
			slices.SortStableFunc(rows, c.compare)
		case "-" + c.name:
			slices.SortStableFunc(rows, func(a, b T) int { return c.compare(b, a) })
		}
	}
}

// Ranged reports whether the reader has given a time range.
func (f ListFrame) Ranged() bool {
	return f.TimeLabel != "" && f.Query.Get("since")+f.Query.Get("until") != ""
}

// Column returns the head of a column, with a link that sorts by it. The first click gives order, and the second the reverse.
func (f ListFrame) Column(label, order, class string) template.HTML {
	name := strings.TrimPrefix(order, "-")
	sorted := ""
	switch f.order {
	case name:
		sorted = ` aria-sort="ascending"`
		order = "-" + name
	case "-" + name:
		sorted = ` aria-sort="descending"`
		order = name
	}
	to := show.Address(f.Path, show.SetPairs(maps.Clone(f.Query), []any{"order", order, "after", "", "skip", ""}))
	escape := template.HTMLEscapeString
	return template.HTML(fmt.Sprintf(`<th class="%s"%s><a href="%s">%s</a>`, escape(class), sorted, escape(to), escape(label)))
}

// TimeRange includes both ends. A zero end is open.
type TimeRange struct{ Since, Until time.Time }

// TimeRangeOf reads the parameters "since" and "until".
func TimeRangeOf(query url.Values) (r TimeRange, err error) {
	if r.Since, err = CommitTime(query.Get("since")); err != nil {
		return r, err
	}
	r.Until, err = CommitTime(query.Get("until"))
	return r, err
}

// Has reports whether a time is in the range.
func (r TimeRange) Has(t time.Time) bool {
	return !t.Before(r.Since) && (r.Until.IsZero() || !t.After(r.Until))
}

// RowsOf makes a row of each element.
func RowsOf[E, T any](list []E, newRow func(E) T) []T {
	rows := make([]T, len(list))
	for i := range list {
		rows[i] = newRow(list[i])
	}
	return rows
}

// PageSize is the number of rows in one page of a list.
const PageSize = 50

// Take returns the first n elements of a sequence, and whether more follow.
func Take[T any](seq iter.Seq2[T, error], n int) (list []T, more bool, err error) {
	for element, err := range seq {
		if err != nil {
			return list, false, err
		}
		if len(list) == n {
			return list, true, nil
		}
		list = append(list, element)
	}
	return list, false, nil
}

// CommitTime reads a time or an age, and moves it into the range of commit times.
func CommitTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := event.ParsePast(text, time.Now())
	return time.Unix(0, int64(min(max(t.Sub(time.Unix(0, 0)), 1), math.MaxInt64))), err
}

// CountTime is for how long a dialog or a page counts runs or dead letters.
const CountTime = 2 * time.Second
