package gateway_test

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// openSite serves files on a cluster of their own, without following their changes.
func openSite(t *testing.T, o gateway.Options, files map[string]string) *shop {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	h, err := gateway.Open(c, siteOf(t, files), o)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(h)
	t.Cleanup(func() { h.Close(); server.Close() })
	return &shop{url: server.URL, cluster: c, handler: h}
}

func TestEveryReasonOfARefusedFormIsShown(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	pages := map[string]struct{ page, want string }{
		"all":     {`{{range $k, $v := .Errors}}[{{$k}}]{{end}}({{.Problem}})`, "[&lt;b&gt;][count]()"},
		"one":     {`[{{.Errors.count}}]({{.Problem}})`, "[must be an integer](&lt;b&gt; is unknown)"},
		"own":     {`{{if .Errors.count}}[How many?]{{end}}({{.Problem}})`, "[How many?](&lt;b&gt; is unknown)"},
		"cut":     {`{{range .Errors}}[{{slice . 0 2}}]{{end}}`, "[is][mu]"},
		"problem": {`({{.Problem}})`, "(&lt;b&gt; is unknown; count must be an integer)"},
		"none": {
			`{{if .Errors}}Sorry{{end}}{{edri}}`,
			`Sorry<p role="alert" tabindex="-1" autofocus>&lt;b&gt; is unknown; count must be an integer</p>` + "\n",
		},
	}
	files := map[string]string{"site.yaml": "routes:\n", "types.yaml": "set: s\ntypes: {sent: {data: {properties: {count: {type: integer}}}}}"}
	for name, c := range pages {
		files["pages/"+name] = c.page
		files["site.yaml"] += strings.ReplaceAll("  GET /NAME: {page: NAME}\n  POST /NAME: {notify: sent}\n", "NAME", name)
	}
	s := openSite(t, gateway.Options{}, files)
	for name, c := range pages {
		if a := s.do(t, "POST", "/"+name, "count=x&%3Cb%3E=1", browser...); a.StatusCode != 422 || a.text != c.want {
			t.Errorf("%s: got %d %q, want %q", name, a.StatusCode, a.text, c.want)
		}
	}
}

func TestANumberNamesOneStreamHoweverItIsTyped(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{
		"site.yaml":  `routes: {POST /: {notify: sent, stream: "seat/{n}"}, "POST /{n}": {notify: sent, stream: "seat/{n}"}}`,
		"types.yaml": "set: s\ntypes: {sent: {data: {properties: {n: {type: integer}}}}}",
	})
	s.do(t, "POST", "/", "n=07").want(t, 202)
	s.do(t, "POST", "/7?n=8", "").want(t, 202)
	s.do(t, "POST", "/07", "").want(t, 422, "must be an integer")
	var got []string
	for e, err := range s.cluster.Read(t.Context(), client.Query{Type: "sent", Consistency: client.Linearizable}) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, e.Stream+string(e.Data))
	}
	if want := `seat/7{"n":7} seat/7{"n":7}`; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestOnlyDevelopersSeeTheErrorsOfTemplates(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, develop := range []bool{false, true} {
		s := openSite(t, gateway.Options{Develop: develop}, map[string]string{
			"site.yaml":    `routes: {GET /: {page: a.html, with: {a: "events log"}}, POST /: {notify: sent, stream: log}}`,
			"pages/a.html": "\n" + `<p data-live="a">{{block "a" .}}{{.a.total}}{{end}}</p>`,
		})
		a := s.do(t, "GET", "/", "", browser...)
		if a.want(t, 500); strings.Contains(a.text, "a.html:2") != develop {
			t.Errorf("develop is %t, and the page is %s", develop, a.text)
		}
		if develop {
			s.do(t, "POST", "/", "a=b").want(t, 202)
			s.listen(t, "/")("event: reset") // so that an open page shows the error too
		}
	}
}

func TestASiteCreatesItsBuckets(t *testing.T) {
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{
		"site.yaml": "buckets: {carts: {ttl: 2d, history: 3}, old: {history: 9}, plain: , wrong: {ttl: 1ns}}\nroutes: {POST /: {notify: sent}}",
	})
	if _, err := s.cluster.CreateBucket(t.Context(), "old", client.BucketConfig{History: 2}); err != nil {
		t.Fatal(err)
	}
	s.do(t, "POST", "/", "a=b").want(t, 202)
	for name, want := range map[string]client.BucketConfig{"carts": {History: 3, TTL: 48 * time.Hour}, "old": {History: 2}, "plain": {History: 1}} {
		if got, err := s.cluster.BucketInfo(t.Context(), name, client.KeyReadOptions{}); err != nil || got.History != want.History || got.TTL != want.TTL {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, want)
		}
	}

	// A gateway that follows its folder needs no request.
	h, err := gateway.Open(s.cluster, siteOf(t, map[string]string{"site.yaml": "buckets: [early]"}), gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	ended := make(chan struct{})
	go func() { h.Follow(ctx); close(ended) }()
	defer func() { cancel(); <-ended }()
	for ; ; time.Sleep(10 * time.Millisecond) {
		if _, err := s.cluster.BucketInfo(ctx, "early", client.KeyReadOptions{}); err == nil {
			return
		} else if ctx.Err() != nil {
			t.Fatal(err)
		}
	}
}
