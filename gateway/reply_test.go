package gateway_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

const replyTypes = `set: replies
types:
  gate: {kind: request, recorded: false}
  echo: {kind: request, recorded: false}
  cart.get: {kind: request, recorded: false, data: {required: [cart], properties: {cart: {type: string}}}}
  noted:`

// replies is a cluster whose handlers respond as the client tells them.
type replies struct {
	*talk
	guarded atomic.Int64 // calls of the guard
	gone    atomic.Bool  // cart.get responds with 410
}

// order tells a handler its response.
type order struct {
	managers.Reply
	Data    any
	Problem int
}

func (o order) String() string {
	text, _ := json.Marshal(o)
	return string(text)
}

// query returns the query with which echo responds as ordered.
func (o order) query() string { return "?order=" + url.QueryEscape(o.String()) }

func respondAs(text string) (e managers.Effects, _ error) {
	var o order
	err := json.Unmarshal([]byte(text), &o)
	if o.Problem != 0 {
		e.RespondProblem(o.Problem, "Refused", "")
	} else {
		e.RespondHTTP(o.Data, o.Reply)
	}
	return e, err
}

func openReplies(t *testing.T) *replies {
	t.Helper()
	s := &replies{talk: newTalk(t)}
	if _, err := s.cluster.ApplyTypes(t.Context(), []byte(replyTypes), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	s.run(t, "replies", func(m *managers.Manager) {
		managers.Handle(m, "gate", func(_ context.Context, d managers.Delivery) (managers.Effects, error) {
			s.guarded.Add(1)
			var q struct{ Cookies map[string]string }
			_ = json.Unmarshal(d.Data, &q)
			return respondAs(q.Cookies["order"]) // which is JSON
		})
		managers.Handle(m, "echo", func(_ context.Context, d managers.Delivery) (managers.Effects, error) {
			var q struct{ Order string }
			_ = json.Unmarshal(d.Data, &q)
			return respondAs(q.Order)
		})
		managers.Handle(m, "cart.get", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
			if s.gone.Load() {
				e.RespondHTTP(nil, managers.Reply{Status: http.StatusGone})
			} else {
				e.Respond(json.RawMessage(d.Data))
			}
			return e, nil
		})
	})
	return s
}

func (s *replies) site(t *testing.T, site, page string) *shop {
	t.Helper()
	files := map[string]string{"site.yaml": site, "types.yaml": replyTypes, "pages/a.html": page, "static/a.css": "p {}"}
	files["static/large.txt"] = strings.Repeat("a", 1<<20+1) // which is not kept in memory
	return s.another(t, siteOf(t, files), gateway.Options{})
}

func TestAGuardsCookiesReachTheClientAndNoCache(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openReplies(t)
	g := s.site(t, `guard: gate
buckets: [shop]
static: {/static/: static}
routes:
  GET /: {page: a.html, with: {all: keys shop/}}
  GET /echo: {request: echo}
  GET /events: {events: notes}
  GET /socket: {socket: [noted]}
  POST /: {notify: noted}`, "hello {{.User}}")
	ann := map[string]string{"user": "ann"}
	rotates := order{Reply: managers.Reply{Cookies: []string{"session=new"}, Headers: map[string]string{"set-cookie": "also=1"}}, Data: ann}
	as := func(o order) []string { return append([]string{"Cookie", "order=" + o.String()}, browser...) }
	public := order{Reply: managers.Reply{Headers: map[string]string{"Cache-Control": "public, max-age=60", "CDN-Cache-Control": "max-age=60"}}, Data: 1}
	for _, c := range []struct {
		method, path string
		status       int
	}{
		{"GET", "/", 200}, {"GET", "/", 200}, {"GET", "/static/a.css", 200}, {"HEAD", "/static/a.css", 200}, {"GET", "/static/none", 404},
		{"GET", "/echo" + public.query(), 200}, {"HEAD", "/events", 200}, {"POST", "/", 202},
	} {
		before := s.guarded.Load()
		a := g.do(t, c.method, c.path, "", as(rotates)...)
		a.want(t, c.status)
		a.wantHeader(t, "Set-Cookie", "also=1, session=new")
		a.wantHeader(t, "CDN-Cache-Control", "")
		if got := a.Header.Get("Cache-Control"); got != "no-store" || s.guarded.Load() != before+1 {
			t.Errorf("%s %s: Cache-Control is %q, and the guard was asked %d times", c.method, c.path, got, s.guarded.Load()-before)
		}
	}
	g.dial(t, "/socket", as(rotates)...)

	// A proxy that has the file would add the headers of a 304 to its copy.
	for condition, value := range map[string]string{"If-None-Match": "*", "If-Modified-Since": "Fri, 01 Jan 2100 00:00:00 GMT"} {
		g.do(t, "GET", "/static/large.txt", "", append(as(order{Data: ann}), condition, value)...).want(t, 304)
		g.do(t, "GET", "/static/large.txt", "", append(as(rotates), condition, value)...).want(t, 200)
	}

	// A guard that finds no user gives the client no session.
	nobody := g.do(t, "GET", "/", "", as(order{Reply: rotates.Reply})...)
	nobody.want(t, 403)
	nobody.wantHeader(t, "Set-Cookie", "")

	// The page is in the gateway's cache now, but not the cookies.
	a := g.do(t, "GET", "/", "", as(order{Data: ann})...)
	a.want(t, 200, "hello ann")
	a.wantHeader(t, "Set-Cookie", "")

	for _, status := range []int{200, 204, 303, 403} {
		refuses := rotates
		refuses.Status = status
		a := g.do(t, "GET", "/", "", as(refuses)...)
		if a.want(t, status); strings.Contains(a.text, "hello") {
			t.Errorf("the guard's status %d has admitted the client", status)
		}
	}
}

func TestAStringIsSentAsItsContentTypeSays(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := openReplies(t).site(t, "routes: {GET /: {request: echo}, GET /closed: {page: a.html, allow: gate}}", "")
	for _, c := range []struct {
		contentType string
		data        any
		want        string
	}{
		{"text/csv", "a,\"b\"\n1,2\n", "a,\"b\"\n1,2\n"},
		{"text/plain", "", ""},
		{"application/x-ndjson", "{}\n{}\n", "{}\n{}\n"},
		{"text/plain", []string{"a"}, `["a"]`},
		{"application/ld+json", "a", `"a"`},
		{"", "a", `"a"`},
	} {
		o := order{Data: c.data, Reply: managers.Reply{Status: 200}}
		if c.contentType != "" {
			o.Headers = map[string]string{"content-type": c.contentType}
		}
		for _, a := range []answer{g.do(t, "GET", "/"+o.query(), ""), g.do(t, "GET", "/closed", "", "Cookie", "order="+o.String())} {
			if a.StatusCode != 200 || a.text != c.want {
				t.Errorf("%s as %q: got %d %q, want %q", a.Request.URL.Path, c.contentType, a.StatusCode, a.text, c.want)
			}
		}
	}
}

func TestAnErrorStatusUnderWithIsThePagesStatus(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openReplies(t)
	g := s.site(t, `routes:
  GET /page: {page: a.html, with: {a: request echo}}
  GET /json: {with: {a: request echo}}
  GET /optional: {page: a.html, with: {a: optional request echo}}`, "[{{if .a}}{{.a}}{{end}}]")
	for _, status := range []int{201, 403, 404, 503} {
		o := order{Reply: managers.Reply{Status: status, Headers: map[string]string{"Retry-After": "9"}}, Data: "secret"}
		for _, path := range []string{"/page", "/json", "/optional"} {
			switch a := g.do(t, "GET", path+o.query(), ""); {
			case path == "/optional" && status == 404:
				a.want(t, 200, "[]")
			case status == 201:
				a.want(t, 200, "secret")
			default:
				a.want(t, status)
				a.wantHeader(t, "Retry-After", "9")
				if strings.Contains(a.text, "secret") {
					t.Errorf("%s shows the data of an error: %s", path, a.text)
				}
			}
		}
	}
	g.do(t, "GET", "/optional"+order{Problem: 404}.query(), "").want(t, 200, "[]")
	g.do(t, "GET", "/optional"+order{Problem: 403}.query(), "").want(t, 403)
	g.do(t, "GET", "/page"+order{Problem: 404}.query(), "").want(t, 404)
}

func TestOptionalCoversAMissingCookie(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openReplies(t)
	const with = `with: {a: "optional key shop/{cart}", b: "optional keys shop/{cart}/", c: "optional events {cart}", d: "optional run {cart}", e: optional request cart.get}`
	g := s.site(t, `buckets: [shop]
routes:
  GET /: {page: a.html, from: {cart: cookie cart}, `+with+`}
  GET /json: {from: {cart: cookie cart}, `+with+`}
  GET /header: {page: a.html, from: {cart: header Cart}, `+with+`}
  GET /query: {page: a.html, from: {cart: query cart}, `+with+`}
  GET /both: {page: a.html, from: {cart: cookie cart, owner: user}, with: {a: "optional key shop/{cart}/{owner}"}}
  GET /user: {page: a.html, from: {cart: user}, `+with+`}
  GET /needed: {page: a.html, from: {cart: cookie cart}, with: {a: "key shop/{cart}"}}
  GET /live: {page: a.html, from: {cart: cookie cart}, with: {e: optional request cart.get}, changes: ["events {cart}", events notes]}
  POST /: {notify: noted, stream: notes}`,
		`<p data-live="a">{{block "a" .}}[{{if or .a .b .c .d}}full{{end}}{{.e.cart}}]{{end}}</p>`)
	g.do(t, "GET", "/", "", browser...).want(t, 200, "[]")
	g.do(t, "GET", "/", "", append([]string{"Cookie", "cart=7"}, browser...)...).want(t, 200, "[7]")
	g.do(t, "GET", "/", "", "Cookie", "cart=").want(t, 200, "[]")
	g.do(t, "GET", "/json", "").want(t, 200, `{"a":null,"b":{"items":[],"more":false},"c":{"items":[],"more":false},"d":null,"e":null}`)
	g.do(t, "GET", "/", "", "Cookie", "cart=a/b").want(t, 422)
	for _, path := range []string{"/user", "/header", "/query", "/both", "/needed"} {
		g.do(t, "GET", path, "").want(t, 422)
	}
	g.listen(t, "/")("[]")
	g.listen(t, "/live")("[]")

	await := g.listen(t, "/live", "Cookie", "cart=7")
	await("[7]")
	s.gone.Store(true)
	g.do(t, "POST", "/", "").want(t, 202)
	await("event: reset") // the browser reloads the page, and sees the status
}

func TestAnOptionalRequestWithoutItsCookieIsSkipped(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openReplies(t)
	g := s.site(t, `buckets: [shop]
routes:
  GET /key: {page: a.html, from: {cart: cookie cart}, with: {a: "optional key shop/{cart}"}}
  GET /request: {page: a.html, from: {cart: cookie cart}, with: {a: optional request cart.get}}`, "hello")
	g.do(t, "GET", "/key", "").want(t, 200)
	g.do(t, "GET", "/request", "").want(t, 200)
}

func TestACookieMayHoldJSON(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := openReplies(t).site(t, "routes: {GET /: {page: a.html, from: {c: cookie c}}}", "<script>{{.Values.c}}</script>")
	for header, want := range map[string]string{
		`a=1; c={"n": [1,2]}; b=2`: `{"n": [1,2]}`,
		`c=Žofie`:                  "Žofie",
		`c="quoted"`:               "quoted",
		`c={"a":1}; c=plain`:       "plain",
		`c={"a":1}; c={"a":2}`:     `{"a":1}`,
		"c=\xff":                   "",
		"a=1; \u2000c=other":       "", // to a browser this is another name, without the rules of a prefix such as __Host-
	} {
		text := g.do(t, "GET", "/", "", "Cookie", header).text
		var got string
		err := json.Unmarshal([]byte(strings.TrimSuffix(strings.TrimPrefix(text, "<script>"), "</script>")), &got)
		if err != nil || got != want {
			t.Errorf("%s: got %s, want %s", header, text, want)
		}
	}
}

func TestAUserEqualsItsName(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := openReplies(t).site(t, "guard: gate\nroutes: {GET /: {page: a.html}, GET /open: {page: a.html, open: true}}",
		`{{eq .User "bob" "ann"}} {{eq 42 .User}} {{ne .User "42"}} {{eq .User .User.none}} {{eq .User ""}}`)
	for user, want := range map[any]string{"ann": "true false true false false", 42: "false true false false false"} {
		g.do(t, "GET", "/", "", "Cookie", "order="+order{Data: map[string]any{"user": user}}.String()).want(t, 200, want)
	}
	g.do(t, "GET", "/open", "").want(t, 200, "false false true false true")
}

func TestAStaticFolderServesIndexesAndWellKnownFiles(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	files := map[string]string{"site.yaml": "static: {/: public}\n"}
	for _, name := range []string{"index.html", "a b/index.html", "bare/a.txt", ".well-known/security.txt", ".well-known/.secret", ".git/index.html"} {
		files["public/"+name] = "in " + name
	}
	s := openSite(t, gateway.Options{}, files)
	for path, name := range map[string]string{"/": "index.html", "/a%20b/": "a b/index.html", "/.well-known/security.txt": ".well-known/security.txt"} {
		s.do(t, "GET", path, "").want(t, 200, "in "+name)
	}
	a := s.do(t, "GET", "/a%20b?x=1", "")
	a.want(t, 307)
	a.wantHeader(t, "Location", "./a%20b/?x=1")
	for _, path := range []string{"/bare", "/bare/", "/.git", "/.git/", "/.well-known/", "/.well-known/.secret"} {
		s.do(t, "GET", path, "").want(t, 404)
	}
}

func TestAGuardThatRefusesAnIndexFileRefusesItsFolder(t *testing.T) {
	t.Parallel()
	s := newTalk(t)
	if _, err := s.cluster.ApplyTypes(t.Context(), []byte(replyTypes), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	s.run(t, "paths", func(m *managers.Manager) {
		managers.Handle(m, "gate", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
			var q struct{ Path string }
			err := json.Unmarshal(d.Data, &q)
			if q.Path == "/admin/index.html" || q.Path == "/route/" {
				e.RespondProblem(http.StatusForbidden, "Refused", "")
			} else {
				e.Respond(struct{}{})
			}
			return e, err
		})
	})
	g := s.another(t, siteOf(t, map[string]string{
		"site.yaml":               "guard: gate\nstatic: {/: public}\nroutes: {GET /route/: {page: a.html}}",
		"types.yaml":              replyTypes,
		"pages/a.html":            "page",
		"public/index.html":       "welcome",
		"public/admin/index.html": "secret",
	}), gateway.Options{})
	g.do(t, "GET", "/", "").want(t, 200, "welcome")
	for _, path := range []string{"/admin/index.html", "/admin/", "/admin/?x=1", "/admin%2F", "/route/"} {
		g.do(t, "GET", path, "").want(t, 403)
		g.do(t, "HEAD", path, "").want(t, 403)
	}
}
