package console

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
)

// listWindow is how many rows a list reads to count, filter and sort them. A longer list is shown window
// by window. The parameter "after" chooses the window, and "skip" the page in it.
const listWindow = 1000

// listing describes a list that the cluster returns in one order only. Events and runs do not need it.
type listing[T any] struct {
	noun    string
	columns []column[T]    // the first has the cluster's order
	cursor  func(T) string // continues the list after a row; nil: the cluster returns all rows at once
	// time is what the time range goes by, and timeLabel says so; nil: the caller applies the range, if it has a label.
	time      func(T) time.Time
	timeLabel string
	keep      func(T) bool // nil: all rows
}

// column is an order of a list. The parameter "order" has its name, with a minus for the descending order.
type column[T any] struct {
	name    string
	compare func(a, b T) int
}

func byValue[T any, V cmp.Ordered](name string, value func(T) V) column[T] {
	return column[T]{name, func(a, b T) int { return cmp.Compare(value(a), value(b)) }}
}

// byTime puts rows without a time after the latest.
func byTime[T any](name string, value func(T) time.Time) column[T] {
	never := time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
	return column[T]{name, func(a, b T) int { return cmp.Or(value(a), never).Compare(cmp.Or(value(b), never)) }}
}

// listPage is one page of a list.
type listPage[T any] struct {
	Rows []T
	List listFrame
}

// listFrame is what the templates "list-head" and "more" show around the rows.
type listFrame struct {
	paging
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

// page filters and sorts a window in place, and returns the page that the address asks for. more says that
// another window follows.
func (l listing[T]) page(v *visit, rows []T, more bool) listPage[T] {
	f := listFrame{
		Noun: l.noun, Read: len(rows), Partial: more || v.Query("after") != "", TimeLabel: l.timeLabel,
		Query: v.query, Path: v.request.URL.Path, order: cmp.Or(v.Query("order"), l.columns[0].name),
	}
	if more && len(rows) > 0 {
		f.Next = v.With("after", l.cursor(rows[len(rows)-1]), "skip", "")
	}
	rows, f.Err = l.filter(v, rows)
	f.Count = len(rows)
	l.sort(rows, f.order)

	skip, _ := numberOf(v.query, "skip") // a wrong number gives the first page
	if skip >= uint64(len(rows)) {       // the list has shrunk, so its last page is shown
		skip = uint64(max(len(rows)-1, 0) / pageSize * pageSize)
	}
	if skip > 0 || v.Query("after") != "" {
		f.First = v.With("after", "", "skip", "")
	}
	rows = rows[skip:]
	if len(rows) > pageSize {
		rows = rows[:pageSize]
		f.Next = v.With("skip", skip+pageSize)
	}
	return listPage[T]{rows, f}
}

func (l listing[T]) filter(v *visit, rows []T) ([]T, error) {
	if l.keep != nil {
		rows = slices.DeleteFunc(rows, func(row T) bool { return !l.keep(row) })
	}
	if l.timeLabel == "" {
		return rows, nil
	}
	within, err := timeRangeOf(v.query)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rows, func(row T) bool { return l.time != nil && !within.has(l.time(row)) }), nil
}

func (l listing[T]) sort(rows []T, order string) {
	for _, c := range l.columns {
		switch order {
		case c.name:
			slices.SortStableFunc(rows, c.compare)
		case "-" + c.name:
			slices.SortStableFunc(rows, func(a, b T) int { return c.compare(b, a) })
		}
	}
}

// Ranged reports whether the reader has given a time range.
func (f listFrame) Ranged() bool {
	return f.TimeLabel != "" && f.Query.Get("since")+f.Query.Get("until") != ""
}

// Column returns the head of a column, with a link that sorts by it. The first click gives order, and the second the reverse.
func (f listFrame) Column(label, order, class string) template.HTML {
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
	to := address(f.Path, setPairs(maps.Clone(f.Query), []any{"order", order, "after", "", "skip", ""}))
	escape := template.HTMLEscapeString
	return template.HTML(fmt.Sprintf(`<th class="%s"%s><a href="%s">%s</a>`, escape(class), sorted, escape(to), escape(label)))
}

// timeRange includes both ends. A zero end is open.
type timeRange struct{ since, until time.Time }

func timeRangeOf(query url.Values) (r timeRange, err error) {
	if r.since, err = commitTime(query.Get("since")); err != nil {
		return r, err
	}
	r.until, err = commitTime(query.Get("until"))
	return r, err
}

func (r timeRange) has(t time.Time) bool {
	return !t.Before(r.since) && (r.until.IsZero() || !t.After(r.until))
}

// rowsOf makes a row of each element.
func rowsOf[E, T any](list []E, newRow func(E) T) []T {
	rows := make([]T, len(list))
	for i := range list {
		rows[i] = newRow(list[i])
	}
	return rows
}

// pageSize is the number of rows in one page of a list.
const pageSize = 50

// take returns the first n elements of a sequence, and whether more follow.
func take[T any](seq iter.Seq2[T, error], n int) (list []T, more bool, err error) {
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

// commitTime reads a time or an age, and moves it into the range of commit times.
func commitTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := event.ParsePast(text, time.Now())
	return time.Unix(0, int64(min(max(t.Sub(time.Unix(0, 0)), 1), math.MaxInt64))), err
}

// countTime is for how long a dialog or a page counts runs or dead letters.
const countTime = 2 * time.Second
