package gateway_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

const pagedSite = `
buckets: [shop]
routes:
  GET /keys/{in}: {with: {list: {keys: "shop/{in}/", limit: 3, max_limit: 500}}}
  GET /events/{in}: {with: {list: {events: "log/{in}", limit: 3}}}
  GET /all: {page: all.html, with: {keys: keys shop/many/, events: events log/many, few: keys shop/few/}}
  GET /two: {with: {a: {keys: shop/few/, limit: 1}, b: {events: log/few, limit: 1, order: desc}}}
  GET /one/{id}: {with: {it: "key shop/one/{id}", maybe: optional key shop/none, run: optional run none}}
  GET /page/{rest...}: {page: list.html, from: {in: query status or few}, with: {list: {keys: "shop/{in}/", limit: 2, order: desc}}}
  POST /page/{rest...}: {notify: sent}
`

func TestListsArePaged(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{
		"site.yaml":      pagedSite,
		"types.yaml":     "set: s\ntypes: {sent: {data: {properties: {limit: {type: integer}, secret: {type: string}, rest: {}}}}}",
		"pages/all.html": `{{len .keys}} {{.Paging.keys.More}} {{len .events}} {{(index .events 0).Data}} {{.Paging.events.More}} {{.Paging.few.More}}`,
		"pages/list.html": `<p data-live="list">{{block "list" .}}{{range .list}}[{{.Key}}]{{end}}` +
			`{{with .Paging.list}} first={{.First}} previous={{.Previous}} next={{.Next}} last={{.Last}} {{.Order}} reverse={{.Reverse}};{{end}}{{end}}</p>{{edri}}`,
	})
	if _, err := s.cluster.EnsureBucket(t.Context(), "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	few := []string{"", "a b", "a&b=c", "a/b", "b", "end", "ä", "😀"}
	var many []string
	for i := range 1200 {
		many = append(many, fmt.Sprintf("%04d", i))
	}
	s.fill(t, "few", few)
	s.fill(t, "many", many)
	s.fill(t, "live", []string{"1", "2", "3"})
	s.put(t, "few", `"before the prefix"`)
	s.put(t, "few0", `"after the prefix"`)
	for name, test := range map[string]func(*testing.T){
		"links lead through all items": func(t *testing.T) {
			for _, kind := range []string{"/keys/", "/events/"} {
				for _, limit := range []string{"", "1", "4", "8"} {
					s.walk(t, kind+"few?limit="+limit, few)
				}
				s.walk(t, kind+"none?", nil)
			}
			s.walk(t, "/keys/many?limit=500", many)
		},
		"limits are bounded": func(t *testing.T) {
			for path, want := range map[string]int{"/keys/many": 3, "/keys/many?limit=501": 500, "/events/many?limit=99999999999999999999": 100} {
				if got := len(s.part(t, path).Items); got != want {
					t.Errorf("%s has %d items, want %d", path, got, want)
				}
			}
		},
		"the short form tells of more, and ignores the query": func(t *testing.T) {
			s.do(t, "GET", "/all?limit=x&after=0500", "").want(t, 200, "1000 true 1000 0200 true false")
		},
		"bad choices":      func(t *testing.T) { badChoices(t, s) },
		"beyond the ends":  func(t *testing.T) { beyondTheEnds(t, s) },
		"purged events":    func(t *testing.T) { purgedEvents(t, s) },
		"large items":      func(t *testing.T) { largeItems(t, s) },
		"pages":            func(t *testing.T) { pagedPages(t, s) },
		"reads of a value": func(t *testing.T) { jsonValues(t, s) },
		"two lists": func(t *testing.T) {
			s.do(t, "GET", "/two?a.after=b&b.order=asc", "").want(t, 200, `"key":"end"`, `"data":""`, `"next":"/two?a.after=end\u0026b.order=asc"`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

// fill makes keys under a prefix and events in a stream. Each has its name as its value.
func (s *shop) fill(t *testing.T, in string, names []string) {
	t.Helper()
	for chunk := range slices.Chunk(names, 100) {
		var ops []client.Op
		for _, name := range chunk {
			value, _ := json.Marshal(name)
			ops = append(ops, client.PutKeyOp("shop", in+"/"+name[:min(len(name), 9)], value, client.PutOptions{ContentType: "application/json"}),
				client.AppendOp("log/"+in, event.ExpectAny, event.Event{Source: "/test", Type: "noted", DataContentType: "application/json", Data: value}))
		}
		if _, err := s.cluster.Commit(t.Context(), ops...); err != nil {
			t.Fatal(err)
		}
	}
}

type part struct {
	Items          []struct{ Value, Data string }
	More           bool
	Next, Previous string
}

func (s *shop) part(t *testing.T, path string) part {
	t.Helper()
	a := s.do(t, "GET", path, "")
	var got struct{ List part }
	if err := json.Unmarshal([]byte(a.text), &got); err != nil || a.StatusCode != 200 || got.List.Items == nil || got.List.More != (got.List.Next != "") {
		t.Fatalf("GET %s: %s, %v: %.500s", path, a.Status, err, a.text)
	}
	return got.List
}

func (p part) values() (list []string) {
	for _, item := range p.Items {
		list = append(list, item.Value+item.Data)
	}
	return list
}

// walk follows the links of a list in both orders, from its start to its end and from its end to its start.
func (s *shop) walk(t *testing.T, path string, want []string) {
	t.Helper()
	want = slices.Clone(want)
	for _, order := range []string{"asc", "desc"} {
		var forward, backward []string
		for at := path + "&order=" + order; at != ""; {
			p := s.part(t, at)
			if (p.Previous == "") != (forward == nil) || len(p.Items) == 0 && want != nil || len(forward) > len(want) {
				t.Fatalf("%s: after %d items got %.500v", at, len(forward), p.values())
			}
			forward, at = append(forward, p.values()...), p.Next
		}
		for at := path + "&before=&order=" + order; at != ""; {
			p := s.part(t, at)
			if (p.Next == "") != (backward == nil) || len(p.Items) == 0 && want != nil || len(backward) > len(want) {
				t.Fatalf("%s: before %d items got %.500v", at, len(backward), p.values())
			}
			backward, at = append(p.values(), backward...), p.Previous
		}
		if !slices.Equal(forward, want) || !slices.Equal(backward, want) {
			t.Errorf("%s %s: got %.20q forward and %.20q backward", path, order, forward, backward)
		}
		slices.Reverse(want)
	}
}

func badChoices(t *testing.T, s *shop) {
	for _, query := range []string{"limit=0", "limit=-1", "limit=x", "order=up", "after=1&before=2"} {
		s.do(t, "GET", "/keys/few?"+query, "").want(t, 422)
	}
	for _, cursor := range []string{"x", "-1", "99999999999999999999"} {
		s.do(t, "GET", "/events/few?after="+cursor, "").want(t, 400, "must be positions")
	}
	s.do(t, "GET", "/keys/few?after=%0A", "").want(t, 400)
	s.do(t, "GET", "/keys/few?before="+strings.Repeat("x", 2000), "").want(t, 413)
	s.do(t, "GET", "/page/?status=../one", "").want(t, 422, "/in must not")
}

// A bookmark's items may be gone. Its empty part leads back into the list.
func beyondTheEnds(t *testing.T, s *shop) {
	for _, path := range []string{"/keys/many?after=z", "/events/many?after=999999999"} {
		if p := s.part(t, path); len(p.Items) > 0 || p.More || !slices.Equal(s.part(t, p.Previous).values(), []string{"1197", "1198", "1199"}) {
			t.Errorf("%s: got %+v", path, p)
		}
	}
	for _, path := range []string{"/keys/many?before=!", "/events/many?before=1"} {
		if p := s.part(t, path); len(p.Items) > 0 || p.Previous != "" || s.part(t, p.Next).values()[0] != "0000" {
			t.Errorf("%s: got %+v", path, p)
		}
	}
	for _, path := range []string{"/keys/many?after=!", "/events/many?after=0"} {
		if p := s.part(t, path); p.Previous != "" || p.values()[0] != "0000" {
			t.Errorf("%s: got %+v", path, p)
		}
	}
	if got := s.part(t, "/events/many?before=999999999").values(); !slices.Equal(got, []string{"1197", "1198", "1199"}) {
		t.Errorf("the last events are %q", got)
	}
}

func purgedEvents(t *testing.T, s *shop) {
	s.fill(t, "purged", []string{"a", "b", "c", "d", "e"})
	bookmark := s.part(t, "/events/purged?limit=1").Next
	if err := s.cluster.PurgeStream(t.Context(), "log/purged", 4); err != nil {
		t.Fatal(err)
	}
	if p := s.part(t, bookmark); p.Previous != "" || !slices.Equal(p.values(), []string{"d"}) {
		t.Errorf("after a purge, %s has %+v", bookmark, p)
	}
	s.walk(t, "/events/purged?limit=1", []string{"d", "e"})
}

func largeItems(t *testing.T, s *shop) {
	var names []string
	for _, letter := range []string{"a", "b", "c"} {
		names = append(names, strings.Repeat(letter, 600_000))
		s.fill(t, "large", names[len(names)-1:])
	}
	for _, path := range []string{"/keys/large", "/events/large"} {
		if p := s.part(t, path); len(p.Items) != 2 || !slices.Equal(s.part(t, p.Next).values(), names[2:]) {
			t.Errorf("%s has %d items, and then %s", path, len(p.Items), p.Next)
		}
	}
}

func pagedPages(t *testing.T, s *shop) {
	show := func(method, path, body string, status int, want string, headers ...string) {
		t.Helper()
		a := s.do(t, method, path, body, append(headers, browser...)...)
		a.text = html.UnescapeString(a.text)
		a.want(t, status, want)
	}
	for range 2 { // and from the cache
		show("GET", "/page/", "", 200, "[😀][ä] first= previous= next=/page/?after="+url.QueryEscape("ä")+" last=/page/?before= desc reverse=/page/?order=asc;")
		show("GET", "/page/a%20b/c?status=many&after=0007&q=1", "", 200, "[0006][0005] first=/desk/page/a%20b/c?q=1&status=many "+
			"previous=/desk/page/a%20b/c?before=0006&q=1&status=many next=/desk/page/a%20b/c?after=0005&q=1&status=many", "X-Forwarded-Prefix", "/desk")
	}
	// The fields of a refused form neither choose the part nor enter its links.
	show("POST", "/page/x?status=many&after=0007", "limit=x&secret=s", 422, "[0006][0005] first=/page/x?status=many previous")

	first, second := s.listen(t, "/page/?status=live"), s.listen(t, "/page/?status=live&after=2")
	first("[3][2] first= previous= next=/page/?after=2")
	second("[1] first=/page/?status=live")
	s.put(t, "live/4", "4")
	first("[4][3] first= previous= next=/page/?after=3")
	s.put(t, "live/0", "0")
	second("[1][0] first=")
}

func jsonValues(t *testing.T, s *shop) {
	s.put(t, "one/7", `{"n":1.10000000000000000001,"big":1e400,"html":"<b>"}`)
	a := s.do(t, "GET", "/one/7", "", browser...)
	a.want(t, 200, `{"it":{"n":1.10000000000000000001,"big":1e400,"html":"\u003cb\u003e"},"maybe":null,"run":null}`)
	a.wantHeader(t, "Content-Type", "application/json")
	a.wantHeader(t, "Cache-Control", "no-store")
	s.do(t, "GET", "/one/8", "").want(t, 404, `"status":404`)
	if a := s.do(t, "GET", "/events/few", ""); strings.Contains(a.text, "/test") || !strings.Contains(a.text, `"type":"noted","stamp":"20`) {
		t.Errorf("the events are %s", a.text)
	}
}
