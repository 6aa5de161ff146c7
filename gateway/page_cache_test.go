package gateway_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/gateway/internal/live"
)

// A page that shows all of its data does not show who was there first.
func keptForOthers(t *testing.T, s *shop) {
	s.do(t, "GET", "/all", "", append(browser, "Cookie", "session=ann")...).want(t, 200, "const all")
	if page := s.do(t, "GET", "/all", "", append(browser, "Cookie", "session=bob")...); strings.Contains(page.text, "ann") {
		t.Errorf("bob gets the page of ann: %s", page.text)
	}
}

func keptPages(t *testing.T, s *shop) {
	put := func(value string) {
		t.Helper()
		if _, err := s.cluster.Bucket("shop").Put(t.Context(), "orders/kept", []byte(value), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	put(`{"items":"tea"}`)
	first := s.do(t, "GET", "/orders/kept", "", browser...)
	first.want(t, 200, "<title>tea</title>")
	if again := s.do(t, "GET", "/orders/kept", "", browser...); again.text != first.text {
		t.Errorf("without a change the page is %s, and was %s", again.text, first.text)
	}
	put(`{"items":"milk"}`)
	s.do(t, "GET", "/orders/kept", "").want(t, 200, "<title>milk</title>") // a program
	s.do(t, "GET", "/orders/kept", "", append(browser, "Cookie", "edri-wrote=1")...).want(t, 200, "<title>milk</title>")
	for range 400 {
		if strings.Contains(s.do(t, "GET", "/orders/kept", "", browser...).text, "milk") {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Error("the page stays as it was")
}

// /counted changes with each rendering, and no event says so. It stands for a page whose change has not
// reached the cache of a gateway yet.
func ownWrites(t *testing.T, s *shop) {
	other := s.twin(t)
	get := func(headers ...string) string {
		a := other.do(t, "GET", "/counted", "", append(headers, browser...)...)
		a.want(t, 200, "asked")
		return a.text
	}
	cached := get()
	for try := 0; get("Accept-Encoding", "identity") != cached; try++ {
		if cached = get(); try == 10 {
			t.Fatal("the page is not cached")
		}
	}
	for _, path := range []string{"/orders/own/seen", "/quote", "/cost"} {
		var cookies []string
		for _, c := range s.do(t, "POST", path, "").Cookies() {
			if time.Duration(c.MaxAge)*time.Second > live.FreshTime {
				cookies = append(cookies, c.Name+"="+c.Value)
			}
		}
		if get("Cookie", strings.Join(cookies, "; ")) == cached {
			t.Errorf("after POST %s the user gets a cached page", path)
		}
	}
	if get(from("https://app.example")...) == cached {
		t.Error("a script of another origin, which has no cookies, gets a cached page")
	}
}

func TestAPurgeRefreshesLiveAndCachedPages(t *testing.T) {
	t.Parallel()
	s := newTalk(t)
	g := s.another(t, siteWith(t, `routes:
  GET /: {page: a.html, with: {posts: "events wall/a"}}
  POST /: {notify: posted, stream: "wall/a"}`, `<p data-live="n">{{block "n" .}}{{len .posts}} posts{{end}}</p>{{edri}}`), gateway.Options{})
	await := g.listen(t, "/")
	g.do(t, "POST", "/", "&").want(t, 202)
	await("1 posts")
	g.do(t, "GET", "/", "", browser...).want(t, 200, "1 posts")
	token, created := s.cluster.CreateToken(t.Context(), "ann", time.Time{}) // an anonymous purge leaves no audit event
	ann, err := client.New(client.Config{Servers: []string{s.node}, Token: func(context.Context) (string, error) { return token, nil }})
	if err != nil {
		t.Fatal(err)
	}
	defer ann.Close()
	if err := errors.Join(created, s.cluster.BindRole(t.Context(), "token/ann", "admin"), ann.PurgeStream(t.Context(), "wall/a", 2)); err != nil {
		t.Fatal(err)
	}
	await("0 posts")
	g.do(t, "GET", "/", "", browser...).want(t, 200, "0 posts")
}
