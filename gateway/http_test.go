package gateway_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// tryLogin refuses everybody, in the way that the field as names.
func tryLogin(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
	var form struct{ As string }
	_ = json.Unmarshal(d.Data, &form)
	switch form.As {
	case "status":
		e.RespondHTTP(nil, managers.Reply{Status: http.StatusUnauthorized})
	case "basic":
		e.RespondHTTP(nil, managers.Reply{Status: http.StatusUnauthorized, Headers: map[string]string{"www-authenticate": "Basic"}})
	case "away":
		e.RespondHTTP(nil, managers.Reply{Status: http.StatusSeeOther, Headers: map[string]string{"Location": "/sso/start"}})
	default:
		e.RespondProblem(http.StatusUnauthorized, "Wrong password", "")
	}
	return e, nil
}

func challenges(t *testing.T, s *shop) {
	for form, want := range map[string]string{"as=status": "Bearer realm=", "as=problem": "Bearer realm=", "as=basic": "Basic"} {
		for _, headers := range [][]string{nil, browser} {
			a := s.do(t, "POST", "/login", form, headers...)
			a.want(t, 401)
			a.wantHeader(t, "WWW-Authenticate", want)
		}
	}
	s.do(t, "POST", "/login", "as=problem", browser...).want(t, 401, "<strong>Wrong password</strong>")
}

func unrecordedKey(t *testing.T, s *shop) {
	s.do(t, "POST", "/cost", "count=1", "Idempotency-Key", "0123456789abcdef").want(t, 422, "the request is not recorded")
	s.do(t, "POST", "/cost", "count=1&Idempotency-Key=0123456789abcdef", browser...).want(t, 422, "the request is not recorded")
}

func varies(t *testing.T, s *shop) {
	for _, route := range []string{"GET /asked", "GET /ship/1", "GET /nothing", "POST /quote", "POST /orders", "GET /_edri/answers/1/x"} {
		method, path, _ := strings.Cut(route, " ")
		for _, headers := range [][]string{nil, browser} {
			if got := s.do(t, method, path, "", headers...).Header["Vary"]; strings.Count(strings.Join(got, ",")+",", "Accept,") != 1 {
				t.Errorf("%s: Vary is %q", route, got)
			}
		}
	}
}

func heads(t *testing.T, _ *shop) {
	s := openShop(t) // without other writers, the position in a live page keeps its length
	for _, path := range []string{"/ship/1", "/links", "/_edri/edri.js"} {
		for _, encoding := range []string{"identity", "gzip"} {
			headers := []string{"Accept", "text/html", "Accept-Encoding", encoding}
			s.do(t, "GET", path, "", headers...) // fills the cache
			head, get := s.do(t, "HEAD", path, "", headers...), s.do(t, "GET", path, "", headers...)
			if head.ContentLength != int64(len(get.text)) || head.Header.Get("Content-Encoding") != get.Header.Get("Content-Encoding") {
				t.Errorf("%s: HEAD has %v, but GET has %d bytes and %v", path, head.Header, len(get.text), get.Header)
			}
		}
	}
}

func prefixes(t *testing.T, s *shop) {
	under := []string{"X-Forwarded-Prefix", "/my/shop/", "Accept", "text/html"}
	for range 2 { // cached pages do not mix
		s.do(t, "GET", "/links", "", under...).want(t, 200, `href="/my/shop/me"`, `at = "/my/shop"`, `src="/my/shop/_edri/edri.js"`)
		s.do(t, "GET", "/links", "", browser...).want(t, 200, `href="/me"`, `at = ""`, `src="/_edri/edri.js"`)
	}
	s.listen(t, "/links", under[:2]...)(`href=\"/my/shop/me\"`)
	s.listen(t, "/links")(`href=\"/me\"`)
	for _, c := range []struct{ method, path, body, want string }{
		{"POST", "/note", "about=tea", "/my/shop/?about=tea"},
		{"GET", "/me", "", "/my/shop/login"},
		{"GET", "/public", "", "/my/shop/public/"},
		{"POST", "/login", "as=away", "/sso/start"},
	} {
		if got := s.do(t, c.method, c.path, c.body, under...).Header.Get("Location"); got != c.want {
			t.Errorf("%s %s leads to %q, want %q", c.method, c.path, got, c.want)
		}
	}
	s.do(t, "GET", "/_edri/openapi.json", "", append(under, "Cookie", "session=ann")...).want(t, 200, `"servers":[{"url":"/my/shop"}]`)
	for _, wrong := range []string{"//other.example", `/\other.example`, "https://other.example", `/"><b>`, "/a/..", "shop"} {
		s.do(t, "GET", "/links", "", "X-Forwarded-Prefix", wrong).want(t, 200, `href="/me"`)
	}
	mounted := httptest.NewServer(http.StripPrefix("/in", s.handler))
	defer mounted.Close()
	(&shop{url: mounted.URL}).do(t, "GET", "/in/links?a=b", "").want(t, 200, `href="/in/me"`)
}

func TestALateAnswerStaysUnderThePrefix(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{"site.yaml": "routes: {POST /: {request: slow, wait: 1ms}}"})
	a := s.do(t, "POST", "/", "a=b", "X-Forwarded-Prefix", "/shop", "Accept", "text/html")
	a.want(t, 202)
	a.wantHeader(t, "Location", "/shop/_edri/answers/")
	a.wantHeader(t, "Refresh", "url=/shop/_edri/answers/")
}

// Over plain HTTP a browser sends Origin without Sec-Fetch-Site.
func TestAFormPassesAProxyThatNamesTheHost(t *testing.T) {
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{"site.yaml": "routes: {POST /: {notify: signed}}"})
	origin := []string{"Origin", "http://book.example:8000"}
	s.do(t, "POST", "/", "a=b", origin...).want(t, 403, "X-Forwarded-Host")
	s.do(t, "POST", "/", "a=b", append(origin, "X-Forwarded-Host", "book.example:8000")...).want(t, 202)
	s.do(t, "POST", "/", "a=b", append(origin, "X-Forwarded-Host", "other.example")...).want(t, 403)
	s.do(t, "POST", "/", "a=b", append(origin, "X-Forwarded-Host", "book.example:8000", "Sec-Fetch-Site", "cross-site")...).want(t, 403)
}

func TestClientsOfATrustedProxyHaveTheirOwnRates(t *testing.T) {
	t.Parallel()
	h := withoutCluster(t, gateway.Options{Rate: 1, TrustedProxies: "127.0.0.1"})
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			peer, client, accept string
			want                 int
		}{
			{"127.0.0.1:1", "192.0.2.1", "", 404},
			{"127.0.0.1:1", "192.0.2.2", "", 404},
			{"127.0.0.1:1", "192.0.2.3, 192.0.2.1", "", 429},
			{"127.0.0.2:1", "192.0.2.4", "", 404},
			{"127.0.0.2:1", "192.0.2.5", "", 429},
			{"127.0.0.2:1", "", "text/event-stream", 200}, // told to come back
		} {
			w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/none", nil)
			r.RemoteAddr, r.Header = c.peer, http.Header{"X-Forwarded-For": {c.client}, "Accept": {c.accept}}
			if h.ServeHTTP(w, r); w.Code != c.want {
				t.Errorf("%+v: got status %d", c, w.Code)
			}
		}
	})
}

func TestAnEventSourceOutlivesTheGuard(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const types = "set: s\ntypes: {session.check: {kind: request, recorded: false}}"
	s := openSite(t, gateway.Options{}, map[string]string{
		"site.yaml": "guard: session.check\nroutes: {GET /feed: {events: feed}}", "types.yaml": types,
	})
	if _, err := s.cluster.ApplyTypes(t.Context(), []byte(types), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.cluster.Append(t.Context(), "feed", event.ExpectAny, event.Event{Source: "/s", Type: "secret"}); err != nil {
		t.Fatal(err)
	}
	a := s.do(t, "GET", "/feed", "", "Accept", "text/event-stream")
	a.wantHeader(t, "Content-Type", "text/event-stream")
	if a.want(t, 200, "retry: "); strings.Contains(a.text, "id:") {
		t.Errorf("the client's place has moved: %q", a.text)
	}
	s.do(t, "GET", "/feed", "").want(t, 503)
}
