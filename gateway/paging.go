package gateway

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Sizes of a part of a list, unless site.yaml has others.
const (
	defaultLimit    = 50
	defaultMaxLimit = 100
)

const (
	ascending  = "asc"
	descending = "desc"
)

// pager lets a client choose a part of a list, by the parameters after, before, limit and order.
type pager struct {
	limit, maxLimit int
	order           string
	// scope begins the names of the parameters, if the route has several pagers.
	scope string
}

// parsePager reads a list such as {keys: shop/orders/, limit: 20}. It also returns the list's short form,
// "keys shop/orders/". After a fault the pager may be nil.
func parsePager(r reader, of member) (short string, p *pager) {
	p = &pager{order: ascending}
	var sources []string
	for _, m := range r.members(of.value, "keys", "events", "limit", "max_limit", "order") {
		switch m.name {
		case "limit":
			p.limit = r.count(m, maxList)
		case "max_limit":
			p.maxLimit = r.count(m, maxList)
		case "order":
			if p.order = r.text(m); p.order != ascending && p.order != descending {
				r.fault(m.line, "order must be asc or desc")
			}
		default:
			sources = append(sources, m.name+" "+r.text(m))
		}
	}
	p.limit = cmp.Or(p.limit, min(defaultLimit, cmp.Or(p.maxLimit, maxList)))
	if p.maxLimit = cmp.Or(p.maxLimit, max(p.limit, defaultMaxLimit)); p.maxLimit < p.limit {
		r.fault(of.line, "with: %s: max_limit %d is less than limit %d", of.name, p.maxLimit, p.limit)
	}
	if len(sources) != 1 {
		r.fault(of.line, "with: %s needs either keys or events, such as {keys: shop/orders/, limit: 20}", of.name)
		return "", nil
	}
	return sources[0], p
}

// namePagers gives each pager parameters of its own, if there are several.
func namePagers(reads []read) {
	paged := slices.DeleteFunc(slices.Clone(reads), func(r read) bool { return r.pager == nil })
	if len(paged) > 1 {
		for _, r := range paged {
			r.pager.scope = r.name + "."
		}
	}
}

// choice is the part of a list that a client wants.
type choice struct {
	order    string
	limit    int
	cursor   string // empty: the part is at one end
	backward bool   // the part comes before the cursor
}

// choose reads a client's choice. An empty before means the end of the list.
func (p *pager) choose(query url.Values) (choice, error) {
	c := choice{order: cmp.Or(query.Get(p.scope+"order"), p.order), limit: p.limit, cursor: query.Get(p.scope + "after")}
	var wrong invalid
	if c.order != ascending && c.order != descending {
		wrong = append(wrong, wrongField{pointerTo(p.scope + "order"), "must be asc or desc"})
	}
	if text := query.Get(p.scope + "limit"); text != "" {
		n, _ := strconv.Atoi(text) // the largest int if it is too large
		c.limit = min(n, p.maxLimit)
		if n < 1 {
			wrong = append(wrong, wrongField{pointerTo(p.scope + "limit"), "must be a whole number of at least 1"})
		}
	}
	if before := query.Get(p.scope + "before"); before != "" && c.cursor != "" {
		wrong = append(wrong, wrongField{pointerTo(p.scope + "before"), "cannot be combined with after"})
	} else if c.cursor == "" && query.Has(p.scope+"before") {
		c.cursor, c.backward = before, true
	}
	return c, wrong.err()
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
func readList[T any](x *exchange, of *route, r read, given fields, l list[T]) ([]T, paging, error) {
	if r.pager == nil {
		items, more, err := l.scan("", r.kind == "events", maxList)
		if r.kind == "events" {
			slices.Reverse(items)
		}
		return items, paging{More: more, Order: ascending}, err
	}
	query := of.queryOf(given, isRead(x.r))
	c, err := r.pager.choose(query)
	if err != nil {
		return nil, paging{}, err
	}
	items, earlier, later, err := l.part(c)
	first, last := "", "" // an empty part leads to the ends of the list
	if len(items) > 0 {
		first, last = l.cursor(items[0]), l.cursor(items[len(items)-1])
	}
	link := r.pager.linker(x.prefix+of.pathOf(given), query)
	p := paging{More: later, Order: c.order, Reverse: link("order", descending)}
	if c.order == descending {
		p.Reverse = link("order", ascending)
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
func (l list[T]) part(c choice) (items []T, earlier, later bool, err error) {
	down := (c.order == descending) != c.backward
	items, ahead, err := l.scan(c.cursor, down, c.limit)
	var behind []T
	if err == nil && c.cursor != "" { // the cursor's own item may be gone, and all behind it too
		edge := ""
		if len(items) > 0 {
			edge = l.cursor(items[0])
		}
		behind, _, err = l.scan(edge, !down, 1)
	}
	if c.backward {
		slices.Reverse(items)
		return items, ahead, len(behind) > 0, err
	}
	return items, len(behind) > 0, ahead, err
}

// linker returns a function that makes the URL of the same page with another place in the list.
func (p *pager) linker(path string, query url.Values) func(parameter, value string) string {
	return func(parameter, value string) string {
		q := maps.Clone(query)
		q.Del(p.scope + "after")
		q.Del(p.scope + "before")
		if value != "" || parameter == "before" {
			q.Set(p.scope+parameter, value)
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

// queryOf returns the query of the route's page. It is made of the fields and not of the URL, because
// clients with the same fields share cached pages. A write's fields may be secret, so only its stray
// fields count.
func (rt *route) queryOf(given fields, isRead bool) url.Values {
	query, own := url.Values{}, rt.ownNames()
	for name, f := range given {
		if (isRead || f.stray) && !slices.Contains(own, name) {
			query[name] = f.texts
		}
	}
	for _, s := range rt.from {
		if text := given.text(s.field); s.kind == "query" && text != s.fallback {
			query.Set(s.name, text)
		}
	}
	return query
}

// pathOf returns the route's path with the values of its wildcards.
func (rt *route) pathOf(given fields) string {
	path := wildcard.ReplaceAllStringFunc(rt.path, func(found string) string {
		if found == "{$}" {
			return ""
		}
		segments := strings.Split(given.text(strings.Trim(found, "{.}")), "/")
		for i, s := range segments {
			segments[i] = url.PathEscape(s)
		}
		return strings.Join(segments, "/")
	})
	return "/" + strings.TrimLeft(path, "/") // two slashes would lead to another host
}
