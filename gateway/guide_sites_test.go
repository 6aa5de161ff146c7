package gateway_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
)

// guideSites runs the chapters of the guide that need a site of their own.
func guideSites(t *testing.T, f fragments) {
	routes := func(name string) string { return strings.TrimPrefix(f.take(t, name), siteHead) }
	files := map[string]string{
		"site.yaml":          "routes:\n  GET /order: {page: order.html, with: {order: key desk/order}}\n" + routes("Pagination: yaml") + routes("JSON reads: yaml"),
		"pages/tickets.html": f.take(t, "Pagination: html"),
		"pages/order.html":   f.take(t, "Template functions: html"),
	}
	guideNotes(t, f)
	guideLogin(t, f)
	list := f.take(t, "JSON reads: json")
	t.Run("lists and functions", func(t *testing.T) {
		t.Parallel()
		s := openSite(t, gateway.Options{}, files)
		if _, err := s.cluster.EnsureBucket(t.Context(), "desk", client.BucketConfig{}); err != nil {
			t.Fatal(err)
		}
		for key, value := range map[string]string{
			"open/0001": `{"title":"No toner"}`, "open/0002": `{"title":"Too warm"}`, "closed/0003": `{"title":"Too cold"}`,
			"order": `{"placed":"2026-03-05T11:00:00Z","count":3,"price":411.5}`,
		} {
			if _, err := s.cluster.Bucket("desk").Put(t.Context(), key, []byte(value), client.PutOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		s.do(t, "GET", "/tickets?limit=1", "").want(t, 200, "<li>Too warm</li>\n\n", `<a href="/tickets?after=0002&amp;limit=1">Older</a>`)
		s.do(t, "GET", "/tickets?after=0002", "").want(t, 200, "<li>No toner</li>", `<a href="/tickets?before=0001">Newer</a>`)
		s.do(t, "GET", "/tickets?status=closed", "").want(t, 200, "<li>Too cold</li>")
		s.do(t, "GET", "/api/tickets", "").want(t, 200, strings.ReplaceAll(list, "\n ", ""))
		s.do(t, "GET", "/order", "").want(t, 200, "5 Mar 2026, 12:00: 3 items\nfor 1,234.50 € (no note)", `const order = {"count":3,`)
	})
}

func guideNotes(t *testing.T, f fragments) {
	files := map[string]string{
		"site.yaml": f.take(t, "Error pages: yaml") + f.take(t, "Field errors: yaml") +
			strings.TrimPrefix(f.take(t, "Flash messages: yaml"), siteHead) + "  GET /notes: {page: notes.html}\n",
		"types.yaml":         "set: s\ntypes: {note.written: {data: {required: [by], properties: {by: {}, zip: {type: string, pattern: '^[0-9]{5}$'}, text: {type: string, maxLength: 3}}}}}",
		"pages/notes.html":   f.take(t, "Flash messages: html"),
		"pages/missing.html": "Nothing here",
		"pages/error.html":   f.take(t, "Error pages: html"),
	}
	t.Run("errors and messages", func(t *testing.T) {
		t.Parallel()
		s := openSite(t, gateway.Options{}, files)
		s.do(t, "POST", "/notes", "zip=1&text=long", browser...).want(t, 422, "by is needed; Please stay within 3 characters. A ZIP code has five digits.")
		s.do(t, "GET", "/notes", "", browser...).want(t, 200, `name="Edri-Method" value="DELETE"`)
		deleted := s.do(t, "POST", "/notes/7", "Edri-Method=DELETE", browser...)
		s.do(t, "GET", "/notes", "", deleted.withCookies()...).want(t, 200, `<p role="status">Note 7 was deleted.</p>`)
		s.do(t, "GET", "/none", "", browser...).want(t, 404, "Nothing here")
		wrong := s.do(t, "GET", "/notes/7", "", browser...)
		wrong.want(t, 405, "Sorry: 405 method not allowed", "this path allows only DELETE", "quote "+wrong.Header.Get("Edri-Request-Id"))
	})
}

func guideLogin(t *testing.T, f fragments) {
	files := map[string]string{
		"site.yaml": f.take(t, "Login: yaml"), "pages/login.html": "Log in", "pages/notes.html": "{{.User}}:{{range .notes}} {{.Data.text}}{{end}}.",
	}
	t.Run("login", func(t *testing.T) {
		t.Parallel()
		s := openSite(t, gateway.Options{}, files)
		s.do(t, "GET", "/", "", browser...).wantHeader(t, "Location", "/login")
		ann := s.do(t, "POST", "/signup", "name=ann&password=secret+of+ann").withCookies()
		bob := s.do(t, "POST", "/signup", "name=bob&password=secret+of+bob").withCookies()
		s.do(t, "POST", "/", "text=mine", ann...).want(t, 303)
		s.do(t, "GET", "/?owner=ann", "", bob...).want(t, 200, "bob:.")
		s.do(t, "GET", "/", "", ann...).want(t, 200, "ann: mine.")
		s.do(t, "POST", "/logout", "", ann...).wantHeader(t, "Location", "/login")
		s.do(t, "GET", "/", "", ann...).want(t, 303)
	})
}

// siteHead is the text before the routes, in a fragment that has only routes.
const siteHead = "# site.yaml\nroutes:\n"
