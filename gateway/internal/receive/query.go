package receive

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
)

// addQuery adds the parameters of the query, after all other fields. A form without an action is sent
// to the URL of its page, with whatever a link has put there. So the other fields win, and only
// parameters that the route uses can be wrong.
func (g *received) addQuery(r *http.Request) error {
	if r.URL.RawQuery == "" {
		return nil
	}
	t, own := cmp.Or(g.route.Request, g.route.Notify), g.route.OwnNames()
	isAllData := t != nil && t.Open && !headers.IsRead(r) && r.Header.Get("Content-Type") == ""
	used, stray := url.Values{}, url.Values{}
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		name, text, _ := strings.Cut(pair, "=")
		name, badName := url.QueryUnescape(name)
		text, badText := url.QueryUnescape(text)
		switch err := cmp.Or(badName, badText); {
		case pair == "" || g.fields.Has(name) || slices.Contains(own, name):
		case slices.Contains(g.route.Checkboxes.Certain, name) && headers.InheritsQuery(r): // the box is unchecked
		case !isAllData && !g.route.Uses(name):
			if err == nil && utf8.ValidString(name) && utf8.ValidString(text) {
				stray.Add(name, text)
			}
		case slices.Contains(g.route.Checkboxes.Possible, name) && headers.InheritsQuery(r):
			return event.Errorf(event.CodeInvalid, "the parameter %q of the page's URL may set a checkbox that was left unchecked; "+
				"give the form an action without a query, and put the value into a hidden input if the form needs it", name)
		case err != nil:
			return event.Errorf(event.CodeInvalid, "query: %v", err)
		default:
			used.Add(name, text)
		}
	}
	g.addAll(used)
	for _, name := range slices.Sorted(maps.Keys(stray)) {
		if len(g.fields) < maxFields {
			g.fields[name] = eventdata.Field{Texts: stray[name], Stray: true}
		}
	}
	return nil
}
