package gateway_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
)

// The parts of a site work together on a real cluster.
func TestShop(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openShop(t)
	for name, test := range map[string]func(*testing.T, *shop){
		"a form places an order":              formPlacesOrder,
		"a wrong form comes again":            wrongFormComesAgain,
		"all wrong fields are told":           allWrongFieldsAreTold,
		"a notification":                      notification,
		"answers":                             answers,
		"an answer that comes later":          laterAnswer,
		"a key has one effect and one answer": keys,
		"the guard":                           guard,
		"questions never enter the history":   questions,
		"a stream of events":                  eventStream,
		"a page is kept until it changes":     keptPages,
		"live blocks":                         liveBlocks,
		"live response":                       liveResponse,
		"the description of the routes":       description,
		"live blocks of two users":            blocksOfUsers,
		"live blocks with forms":              blocksWithForms,
		"a page is kept for others":           keptForOthers,
		"other origins":                       otherOrigins,
		"no WebSocket escapes the guard":      webSockets,
		"a trace reaches the events":          trace,
		"sites have their own keys":           keysOfSites,
		"a late answer without a key":         lateAnswerElsewhere,
		"users read their own writes":         ownWrites,
		"a live page whose key is deleted":    deletedPage,
		"credentials stay secret":             credentials,
		"static files":                        staticFiles,
		"bad input never gets more than 4xx":  badInput,
		"a handler's 401 and headers":         challenges,
		"an unrecorded request has no key":    unrecordedKey,
		"answers say what they vary by":       varies,
		"HEAD has the headers of GET":         heads,
		"a prefix":                            prefixes,
		"a body of another length":            wrongLength,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

func formPlacesOrder(t *testing.T, s *shop) {
	page := s.do(t, "GET", "/", "", browser...)
	page.want(t, 200, "<title>Orders</title>")
	keys := regexp.MustCompile(`name="Idempotency-Key" value="([A-Z0-9]{16,})"`)
	first, second := keys.FindString(page.text), keys.FindString(s.do(t, "GET", "/", "", browser...).text)
	if first == "" || first == second {
		t.Errorf("two copies of the page have the keys %q and %q", first, second)
	}
	placed := s.do(t, "POST", "/orders", "items=%3Cb%3Etea%3C%2Fb%3E&count=12&gift=on&tags=a&tags=b&Idempotency-Key=0123456789abcdef", browser...)
	placed.want(t, 303, `{"id":"`)
	at := placed.Header.Get("Location")
	if !strings.HasPrefix(at, "/orders/") || !strings.HasSuffix(at, placed.Header.Get("Edri-Request-Id")) {
		t.Fatalf("Location is %q", at)
	}
	// Users' text is never HTML.
	s.do(t, "GET", at, "", browser...).want(t, 200, "<title>&lt;b&gt;tea&lt;/b&gt;</title>", "12 pieces")
	s.do(t, "GET", "/", "").want(t, 200, at)
	entry, err := s.cluster.Bucket("shop").Get(t.Context(), strings.TrimPrefix(at, "/"), client.KeyReadOptions{})
	if want := `{"count":12,"gift":true,"items":"\u003cb\u003etea\u003c/b\u003e","tags":["a","b"]}`; string(entry.Value) != want {
		t.Errorf("stored %s, %v, want %s", entry.Value, err, want)
	}
	s.do(t, "GET", "/orders/none", "").want(t, 404, `"title":"not found"`, `"detail":"there is no such order"`)
	s.do(t, "GET", "/maybe/none", "").want(t, 200, "not there")
}

func wrongFormComesAgain(t *testing.T, s *shop) {
	s.do(t, "POST", "/orders", "items=%22", browser...).want(t, 422, `value="&#34;"`, "<em>must have at least 2 characters</em>")
	s.do(t, "POST", "/orders", "items=unicorn&count=1", browser...).want(t, 409, `value="unicorn"`, "<strong>there are no unicorns</strong>")
	s.do(t, "POST", "/orders", "items=unicorn&count=1").want(t, 409, `"title":"Sold out"`)
}

func allWrongFieldsAreTold(t *testing.T, s *shop) {
	for body, want := range map[string]string{
		"items=a&count=many&color=red": `"errors":[{"pointer":"/color","detail":"is unknown"},{"pointer":"/count","detail":"must be an integer"},{"pointer":"/items","detail":"must have at least 2 characters"}]`,
		"items=tea&items=milk":         `"errors":[{"pointer":"/items","detail":"is given twice"},{"pointer":"/count","detail":"is missing"}]`,
		`{"items":"tea","count":"1"}`:  `"errors":[{"pointer":"/count","detail":"must be an integer"}]`,
		`{"items":"tea","items":"x"}`:  `{"pointer":"/items","detail":"is given twice"}`,
	} {
		a := s.do(t, "POST", "/orders", body)
		if a.want(t, 422, want); a.Header.Get("Content-Type") != "application/problem+json" {
			t.Errorf("the type is %s", a.Header.Get("Content-Type"))
		}
	}
}

func notification(t *testing.T, s *shop) {
	a := s.do(t, "POST", "/orders/7/seen", `{"by":"ann"}`)
	a.want(t, 202)
	for e, err := range s.cluster.Read(t.Context(), client.Query{Stream: "order/7", Consistency: client.Linearizable}) {
		if err != nil || e.Type != "order.seen" || string(e.Data) != `{"by":"ann"}` || e.ID != a.Header.Get("Edri-Request-Id") || e.Source != "/shop" {
			t.Errorf("recorded %+v, %v", e, err)
		}
	}
	noted := s.do(t, "POST", "/note", "about=a%26b+c%2Bd")
	if noted.want(t, 303); noted.Header.Get("Location") != "/?about=a%26b%20c%2Bd" {
		t.Errorf("Location is %s", noted.Header.Get("Location"))
	}
	noted = s.do(t, "POST", "/note", "about=a/b")
	if noted.want(t, 303); noted.Header.Get("Location") != "/?about=a%2Fb" {
		t.Errorf("Location is %s", noted.Header.Get("Location"))
	}
}

func answers(t *testing.T, s *shop) {
	a := s.do(t, "POST", "/quote", "")
	if a.want(t, 200, `{"total":1000000.5}`); a.Header.Get("X-Shop") != "yes" || !slices.Contains(a.Header["Set-Cookie"], "seen=1") {
		t.Errorf("headers are %v", a.Header)
	}
	s.do(t, "POST", "/quote", "", browser...).want(t, 200, "<p>It costs 1000000.5</p>")
	s.do(t, "POST", "/nobody", "").want(t, 503, `"title":"no responder"`)
	s.do(t, "GET", "/nothing", "").want(t, 404, `"title":"not found"`)
	s.do(t, "GET", "/nothing", "", browser...).want(t, 404, "<h1>not found</h1>")
	wrong := s.do(t, "DELETE", "/orders", "")
	if wrong.want(t, 405, `"title":"method not allowed"`); wrong.Header.Get("Allow") != "POST" {
		t.Errorf("Allow is %q", wrong.Header.Get("Allow"))
	}
}

func laterAnswer(t *testing.T, s *shop) {
	a := s.do(t, "POST", "/slow", "")
	a.want(t, 202)
	at := a.Header.Get("Location")
	s.do(t, "GET", at, "").want(t, 202)
	s.do(t, "GET", at+"x", "").want(t, 404)
	s.do(t, "GET", "/_edri/answers/999999999/x", "").want(t, 404)
	page := s.do(t, "GET", at, "", browser...)
	if page.want(t, 202, "Please wait"); page.Header.Get("Refresh") != "1; url="+at {
		t.Errorf("Refresh is %s", page.Header.Get("Refresh"))
	}
	named := s.do(t, "POST", "/slow/7", "", browser...)
	named.want(t, 202)
	close(s.proceed)
	for a = s.do(t, "GET", at, ""); a.StatusCode == 202; a = s.do(t, "GET", at, "") {
	}
	a.want(t, 200, `{"is":"done"}`)
	at = named.Header.Get("Location")
	for a = s.do(t, "GET", at, "", browser...); a.StatusCode == 202; a = s.do(t, "GET", at, "", browser...) {
	}
	a.want(t, 200, "7 is done")
}

func guard(t *testing.T, s *shop) {
	stranger := s.do(t, "GET", "/me", "")
	if stranger.want(t, 303); stranger.Header.Get("Location") != "/login" {
		t.Errorf("Location is %s", stranger.Header.Get("Location"))
	}
	for _, key := range []string{"of/ann/one", "of/bob/two"} {
		if _, err := s.cluster.Bucket("shop").Put(t.Context(), key, []byte("{}"), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second answer of the guard is kept
		s.do(t, "GET", "/me", "", "Cookie", "session=ann").want(t, 200, "<p>ann of staff one</p>")
		s.do(t, "GET", "/me", "", "Cookie", "session=bob").want(t, 200, "<p>bob of guests two</p>")
	}
	s.do(t, "GET", "/me", "", "Cookie", "session=ann; session=bob").want(t, 200, "<p>ann of staff one</p>")
	s.do(t, "GET", "/me?owner=ann", "", "Cookie", "session=bob").want(t, 200, "<p>bob of guests two</p>")
	s.do(t, "POST", "/staff", "", "Cookie", "session=ann").want(t, 200, "total")
	s.do(t, "POST", "/staff", "", "Cookie", "session=bob").want(t, 403, "Staff only")
	s.do(t, "GET", "/assets/app.css", "").want(t, 303)
}

func staticFiles(t *testing.T, s *shop) {
	ann := []string{"Cookie", "session=ann"}
	a := s.do(t, "GET", "/assets/app.css", "", ann...)
	if a.want(t, 200, "color: red"); !strings.HasPrefix(a.Header.Get("Content-Type"), "text/css") {
		t.Errorf("headers are %v", a.Header)
	}
	s.do(t, "GET", "/assets/app.css", "", append(ann, "If-None-Match", a.Header.Get("ETag"))...).want(t, 304)
	s.do(t, "GET", "/public/logo.txt", "").want(t, 200, "edri")
	for _, path := range []string{"/assets/", "/assets/.secret", "/assets/none", "/public/%2fetc/passwd"} {
		s.do(t, "GET", path, "", ann...).want(t, http.StatusNotFound)
	}
}

func questions(t *testing.T, s *shop) {
	s.do(t, "GET", "/cheap?count=3&color=red", "").want(t, 200, "It costs for {&#34;count&#34;:3}")
	if page := s.do(t, "GET", "/asked", "", browser...); page.StatusCode != 200 || strings.Contains(page.text, "edri.js") {
		t.Errorf("got status %d, and a page that asks again and again: %s", page.StatusCode, page.text)
	}
	s.do(t, "GET", "/cheap?count=many", "").want(t, 422, "must be an integer")
	s.do(t, "GET", "/unknown", "").want(t, 500) // the cluster would record it
	s.do(t, "GET", "/me", "", "Cookie", "session=ann").want(t, 200)
	for _, name := range []string{"session.check", "order.cost", "order.price"} {
		for e, err := range s.cluster.Read(t.Context(), client.Query{Type: name, Consistency: client.Linearizable}) {
			t.Errorf("%s was recorded: %s, %v", name, e.Data, err)
		}
	}
}
