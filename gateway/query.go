package gateway

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// addQuery adds the parameters of the query, after all other fields. A form without an action is sent
// to the URL of its page, with whatever a link has put there. So the other fields win, and only
// parameters that the route uses can be wrong.
func (g *received) addQuery(r *http.Request) error {
	if r.URL.RawQuery == "" {
		return nil
	}
	t, own := cmp.Or(g.route.request, g.route.notify), g.route.ownNames()
	isAllData := t != nil && t.open && !isRead(r) && r.Header.Get("Content-Type") == ""
	used, stray := url.Values{}, url.Values{}
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		name, text, _ := strings.Cut(pair, "=")
		name, badName := url.QueryUnescape(name)
		text, badText := url.QueryUnescape(text)
		switch err := cmp.Or(badName, badText); {
		case pair == "" || g.fields.has(name) || slices.Contains(own, name):
		case slices.Contains(g.route.checkboxes.certain, name) && inheritsQuery(r): // the box is unchecked
		case !isAllData && !g.route.uses(name):
			if err == nil && utf8.ValidString(name) && utf8.ValidString(text) {
				stray.Add(name, text)
			}
		case err != nil:
			return event.Errorf(event.CodeInvalid, "query: %v", err)
		default:
			used.Add(name, text)
		}
	}
	g.addAll(used)
	for _, name := range slices.Sorted(maps.Keys(stray)) {
		if len(g.fields) < maxFields {
			g.fields[name] = field{texts: stray[name], stray: true}
		}
	}
	return nil
}

// uses reports whether the route or one of its types names a field.
func (rt *route) uses(name string) bool {
	return name == keyField || rt.sends().declares(name) ||
		rt.stream != nil && slices.Contains(rt.stream.names, name) ||
		slices.ContainsFunc(rt.with, func(r read) bool { return r.request.declares(name) })
}
