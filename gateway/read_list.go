package gateway

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	// maxPagedBytes ends a part of a paged list of events. The cluster ends lists of keys at the same size.
	maxPagedBytes = 1 << 20
	// emptyKey is the cursor of the key that equals its list's prefix. No key has a control character.
	emptyKey = "\x00"
)

// list is a sorted list of keys or events. A cursor is a text that names an item's place in it, also
// after the item is deleted.
type list[T any] struct {
	// scan returns up to limit items that follow a cursor, upwards or down, and whether there are more.
	// With an empty cursor it begins at one end.
	scan   func(cursor string, down bool, limit int) (items []T, more bool, err error)
	cursor func(T) string
}

// Entry is a key as a page shows it.
type Entry struct {
	Key   string // without the prefix that site.yaml names
	Value any
}

// keysAt returns the keys that begin with a prefix: none if there is no such bucket yet.
func (d dataReader) keysAt(bucket, prefix string, decode decoder) list[Entry] {
	scan := func(cursor string, down bool, limit int) ([]Entry, bool, error) {
		read := d.client.Bucket(bucket).Page
		if down {
			read = d.client.Bucket(bucket).PageReverse
		}
		if cursor != "" {
			cursor = prefix + strings.TrimPrefix(cursor, emptyKey)
		}
		page, err := read(d.context(), prefix, cursor, limit, client.KeyReadOptions{})
		if err != nil && event.CodeOf(err) != event.CodeNotFound && !nobucket.Is(err) {
			return nil, false, err
		}
		items := make([]Entry, len(page.Keys))
		for i, k := range page.Keys {
			items[i] = Entry{strings.TrimPrefix(k.Key, prefix), decode(k.ContentType, k.Value)}
		}
		return items, page.More, nil
	}
	return list[Entry]{scan, func(e Entry) string { return cmp.Or(e.Key, emptyKey) }}
}

// Happened is an event as a page shows it.
type Happened struct {
	event.Recorded
	Data any
}

// eventsOf returns the events of a stream. Their cursors are positions.
func (d dataReader) eventsOf(stream string, paged bool, decode decoder) list[Happened] {
	scan := func(cursor string, down bool, limit int) (items []Happened, more bool, err error) {
		q := client.Query{Stream: stream, Reverse: down, Limit: uint64(limit) + 1, Consistency: client.Linearizable}
		if cursor != "" {
			at, err := strconv.ParseUint(cursor, 10, 63)
			switch {
			case err != nil:
				return nil, false, event.Errorf(event.CodeInvalid, "after and before must be positions of events")
			case !down:
				q.From = event.Position(at + 1)
			case at <= 1:
				return nil, false, nil
			default:
				q.To = event.Position(at - 1)
			}
		}
		items, more, err = d.scanEvents(q, paged, decode)
		if q.From > 0 && event.CodeOf(err) == event.CodeCompacted { // all events that are left follow the cursor
			q.From = 0
			return d.scanEvents(q, paged, decode)
		}
		return items, more, err
	}
	return list[Happened]{scan, func(e Happened) string { return e.Position.String() }}
}

// scanEvents reads events. The query asks for one more than it returns, to learn whether there are more.
func (d dataReader) scanEvents(q client.Query, paged bool, decode decoder) (items []Happened, more bool, err error) {
	r := d.client.OpenRead(d.context(), q)
	defer r.Close()
	if d.reporter.Silences(warnings.DeletedEvents) { // The client does not know the site's file.
		r.OnWarning(func(string) {})
	}
	size := 0
	for r.Next() {
		e := r.Event()
		if uint64(len(items)) == q.Limit-1 || paged && size >= maxPagedBytes {
			return items, true, nil
		}
		items = append(items, Happened{e, decode(e.DataContentType, e.Event.Data)})
		size += len(e.Event.Data)
	}
	if err := r.Err(); err != nil {
		return nil, false, err
	}
	return items, false, nil
}

// paging tells a page where it is in a list. A link is empty if there is nothing in its direction.
type paging struct {
	// More: the list has items after these. Of a list without a pager: it has any other items.
	More                        bool
	First, Previous, Next, Last string
	// Reverse leads to the start of the other order.
	Order, Reverse string
}

// readList returns the items that a route shows of a list.
func readList[T any](d dataReader, of *sitedef.Route, r sitedef.Read, given eventdata.Fields, l list[T]) ([]T, paging, error) {
	if r.Pager == nil {
		items, more, err := l.scan("", r.Kind == "events", sitedef.MaxList)
		if r.Kind == "events" {
			slices.Reverse(items)
		}
		return items, paging{More: more, Order: sitedef.Ascending}, err
	}
	query := of.QueryOf(given, headers.IsRead(d.r))
	c, err := r.Pager.Choose(query)
	if err != nil {
		return nil, paging{}, err
	}
	items, earlier, later, err := l.part(c)
	first, last := "", "" // an empty part leads to the ends of the list
	if len(items) > 0 {
		first, last = l.cursor(items[0]), l.cursor(items[len(items)-1])
	}
	link := linker(r.Pager, d.prefix+of.PathOf(given), query)
	p := paging{More: later, Order: c.Order, Reverse: link("order", sitedef.Descending)}
	if c.Order == sitedef.Descending {
		p.Reverse = link("order", sitedef.Ascending)
	}
	if earlier {
		p.First, p.Previous = link("after", ""), link("before", first)
	}
	if later {
		p.Next, p.Last = link("after", last), link("before", "")
	}
	return items, p, err
}

// part returns the chosen items, and whether the list has earlier and later items in the chosen order.
func (l list[T]) part(c sitedef.Choice) (items []T, earlier, later bool, err error) {
	down := (c.Order == sitedef.Descending) != c.Backward
	items, ahead, err := l.scan(c.Cursor, down, c.Limit)
	var behind []T
	if err == nil && c.Cursor != "" { // the cursor's own item may be gone, and all behind it too
		edge := ""
		if len(items) > 0 {
			edge = l.cursor(items[0])
		}
		behind, _, err = l.scan(edge, !down, 1)
	}
	if c.Backward {
		slices.Reverse(items)
		return items, ahead, len(behind) > 0, err
	}
	return items, len(behind) > 0, ahead, err
}

// linker returns a function that makes the URL of the same page with another place in the list.
func linker(p *sitedef.Pager, path string, query url.Values) func(parameter, value string) string {
	return func(parameter, value string) string {
		q := maps.Clone(query)
		q.Del(p.Scope + "after")
		q.Del(p.Scope + "before")
		if value != "" || parameter == "before" {
			q.Set(p.Scope+parameter, value)
		}
		return withQuery(path, q)
	}
}

func withQuery(path string, query url.Values) string {
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}
