package sitedef

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"github.com/edri-io/edri/gateway/internal/eventdata"
)

// MaxList is how many keys or events a page gets of each of its lists.
const MaxList = 1000

// Sizes of a part of a list, unless site.yaml has others.
const (
	defaultLimit    = 50
	defaultMaxLimit = 100
)

const (
	Ascending  = "asc"
	Descending = "desc"
)

// Pager lets a client choose a part of a list, by the parameters after, before, limit and order.
type Pager struct {
	Limit, MaxLimit int
	Order           string
	// Scope begins the names of the parameters, if the route has several pagers.
	Scope string
}

// parsePager reads a list such as {keys: shop/orders/, limit: 20}. It also returns the list's short form,
// "keys shop/orders/". After a fault the pager may be nil.
func parsePager(r reader, of member) (short string, p *Pager) {
	p = &Pager{Order: Ascending}
	var sources []string
	for _, m := range r.members(of.value, "keys", "events", "limit", "max_limit", "order") {
		switch m.name {
		case "limit":
			p.Limit = r.count(m, MaxList)
		case "max_limit":
			p.MaxLimit = r.count(m, MaxList)
		case "order":
			if p.Order = r.text(m); p.Order != Ascending && p.Order != Descending {
				r.fault(m.line, "order must be asc or desc")
			}
		default:
			sources = append(sources, m.name+" "+r.text(m))
		}
	}
	p.Limit = cmp.Or(p.Limit, min(defaultLimit, cmp.Or(p.MaxLimit, MaxList)))
	if p.MaxLimit = cmp.Or(p.MaxLimit, max(p.Limit, defaultMaxLimit)); p.MaxLimit < p.Limit {
		r.fault(of.line, "with: %s: max_limit %d is less than limit %d", of.name, p.MaxLimit, p.Limit)
	}
	if len(sources) != 1 {
		r.fault(of.line, "with: %s needs either keys or events, such as {keys: shop/orders/, limit: 20}", of.name)
		return "", nil
	}
	return sources[0], p
}

// namePagers gives each pager parameters of its own, if there are several.
func namePagers(reads []Read) {
	paged := slices.DeleteFunc(slices.Clone(reads), func(r Read) bool { return r.Pager == nil })
	if len(paged) > 1 {
		for _, r := range paged {
			r.Pager.Scope = r.Name + "."
		}
	}
}

// Choice is the part of a list that a client wants.
type Choice struct {
	Order    string
	Limit    int
	Cursor   string // empty: the part is at one end
	Backward bool   // the part comes before the cursor
}

// Choose reads a client's choice. An empty before means the end of the list.
func (p *Pager) Choose(query url.Values) (Choice, error) {
	c := Choice{Order: cmp.Or(query.Get(p.Scope+"order"), p.Order), Limit: p.Limit, Cursor: query.Get(p.Scope + "after")}
	var wrong eventdata.Invalid
	if c.Order != Ascending && c.Order != Descending {
		wrong = append(wrong, eventdata.WrongField{Pointer: eventdata.PointerTo(p.Scope + "order"), Detail: "must be asc or desc"})
	}
	if text := query.Get(p.Scope + "limit"); text != "" {
		n, _ := strconv.Atoi(text) // the largest int if it is too large
		c.Limit = min(n, p.MaxLimit)
		if n < 1 {
			wrong = append(wrong, eventdata.WrongField{Pointer: eventdata.PointerTo(p.Scope + "limit"), Detail: "must be a whole number of at least 1"})
		}
	}
	if before := query.Get(p.Scope + "before"); before != "" && c.Cursor != "" {
		wrong = append(wrong, eventdata.WrongField{Pointer: eventdata.PointerTo(p.Scope + "before"), Detail: "cannot be combined with after"})
	} else if c.Cursor == "" && query.Has(p.Scope+"before") {
		c.Cursor, c.Backward = before, true
	}
	return c, wrong.Err()
}
