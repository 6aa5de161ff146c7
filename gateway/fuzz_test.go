package gateway

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/openapi"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema/check"
)

const fuzzedTypes = `
set: shop
types:
  order.place:
    kind: request
    data:
      type: object
      required: [items]
      properties:
        id: {type: string}
        items: {type: array, items: {$ref: "#/schemas/Item"}}
        count: {type: [integer, "null"]}
        price: {type: number}
        gift: {type: boolean}
        address: {$ref: "#/schemas/Address"}
        tree: {$ref: "#/schemas/Tree"}
schemas:
  Tree: {type: array, items: {$ref: "#/schemas/Tree"}}
  Item: {type: integer}
  Address: {type: object, properties: {city: {type: string}}}
`

// Whatever a client sends, it becomes data that fits the type, or is refused with a status of 4xx.
func FuzzFields(f *testing.F) {
	f.Add("application/x-www-form-urlencoded", "count=1", "items=1&items=2&gift=on")
	f.Add("application/json", "", `{"items":[1],"address":{"city":"Rome"}}`)
	f.Add("application/json", "items=1", `{"items":[1],"items":[2],"x":1e999}`)
	f.Add("multipart/form-data; boundary=x", "", "--x\r\nContent-Disposition: form-data; name=items\r\n\r\n1\r\n--x--\r\n")
	f.Add("application/x-www-form-urlencoded", "", "items=1&tree=1&tree=2")
	f.Add("application/x-www-form-urlencoded", "a=%&a;b&count=1", "count=01.0e1&price=-.5&gift=0&gift=1")
	f.Add("text/plain", "%", "\x00")
	file, err := check.Parse(sitedef.TypesFile, []byte(fuzzedTypes))
	if err != nil {
		f.Fatal(err)
	}
	typed := eventdata.NewType(file.Types[0])
	rt := &sitedef.Route{Method: "POST", Path: "/orders/{id}", Wildcards: []string{"id"}}
	f.Fuzz(func(t *testing.T, media, query, body string) {
		r := httptest.NewRequest(http.MethodPost, "/orders/7", strings.NewReader(body))
		r.SetPathValue("id", "7")
		r.URL.RawQuery = query
		r.Header.Set("Content-Type", media)
		fields, wrong, err := receive.Fields(rt, r, nil, nil)
		for _, of := range []*eventdata.Type{typed, {Name: "any", Open: true}} {
			var data json.RawMessage
			if err == nil {
				data, err = fields.DataOf(of, rt.OwnNames(), wrong, headers.IsForm(r))
			}
			if err == nil {
				if !json.Valid(data) || of.CheckData(data) != nil {
					t.Fatalf("%s was taken", data)
				}
				continue
			}
			if p := problems.Of(err); p.Status < 400 || p.Status > 499 || !json.Valid(eventdata.JSON(p)) {
				t.Fatalf("refused with %+v by %v", p, err)
			}
			err = nil
			if fields == nil {
				return
			}
		}
	})
}

// Any files give either faults or a site that can be served and described.
func FuzzSite(f *testing.F) {
	const page = `<p data-live="a">{{block "a" .}}{{.a}}{{key}}{{end}}</p>{{edri}}`
	f.Add(`routes:
  GET /{id}: {page: a.html, with: {a: "optional key b/{id}"}, changes: [events e]}
  POST /{id}: {request: order.place, wait: 1s, then: "/{id}", from: {gift: cookie c}}`, fuzzedTypes, page)
	f.Add("name: a\ncors: ['*', http://a:1]\nguard: g\nstatic: {/s/: {folder: static, open: true}}\nworkers: {w: {command: [a], types: [b]}}",
		"set: a\ntypes: {g: {kind: request, recorded: false}}", "")
	f.Add("routes: &a {GET /: *a}", "{", "{{")
	f.Fuzz(func(t *testing.T, routes, types, page string) {
		site, faults := sitedef.Load(fstest.MapFS{
			sitedef.SiteFile: {Data: []byte(routes)}, sitedef.TypesFile: {Data: []byte(types)}, "pages/a.html": {Data: []byte(page)}, "static/a.css": {},
		}, pageFunctions, formatFunctions)
		if faults != nil {
			return
		}
		(&Handler{tasks: newTasks(), logger: slog.New(slog.DiscardHandler)}).serve(&Site{def: *site})
		if _, err := json.Marshal(openapi.Describe(site)); err != nil {
			t.Error(err)
		}
	})
}

func FuzzHeaders(f *testing.F) {
	f.Add("text/html;q=NaN, */*", "a=b; c")
	f.Add("00-0123456789abcdef0123456789abcdef-1122334455667788-01", "a=\xff")
	f.Fuzz(func(t *testing.T, first, second string) {
		if q := headers.Quality(first, "text/html"); !(q >= 0 && q <= 1) {
			t.Errorf("got quality %v", q)
		}
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header = http.Header{"Traceparent": {first}, "Tracestate": {second}, "Cookie": {second}, "Edri-User": {first}}
		q := newGuardQuestion(r)
		e := event.Event{ID: "1", Source: "/a", Type: "a", Data: eventdata.JSON(q)}
		spans.OfHeader(r.Header).Set(&e)
		if _, err := event.AppendValid(nil, &e); err != nil || len(q.Headers) > 1 { // only host
			t.Errorf("the guard gets %s: %v", e.Data, err)
		}
	})
}

// A late answer reads the same values from a path as net/http did.
func FuzzLatePath(f *testing.F) {
	f.Add("/a/b%20c/d/e%2Ff/g")
	f.Add("/%61/%25/d/")
	rt := &sitedef.Route{Method: http.MethodPost, Path: "/a/{id}/d/{rest...}"}
	f.Fuzz(func(t *testing.T, path string) {
		mux := http.NewServeMux()
		mux.HandleFunc(rt.Pattern(), func(_ http.ResponseWriter, r *http.Request) {
			late := asMade(rt, httptest.NewRequest(http.MethodGet, laterPath, nil), r.URL.EscapedPath())
			if late.URL.Path != r.URL.Path || late.PathValue("id") != r.PathValue("id") || late.PathValue("rest") != r.PathValue("rest") {
				t.Errorf("got path %q, id %q, rest %q", late.URL.Path, late.PathValue("id"), late.PathValue("rest"))
			}
		})
		if r, err := http.NewRequest(rt.Method, path, nil); err == nil {
			mux.ServeHTTP(httptest.NewRecorder(), r)
		}
	})
}

// Whatever a handler responds, the client gets a final status and the gateway's request ID.
func FuzzResponses(f *testing.F) {
	f.Add(`{"status":303,"headers":{"edri-request-id":"x"},"cookies":["a=b"]}`, `{"user":"ann","n":[1e999]}`)
	f.Add(`{"status":101}`, `{"status":7,"errors":[{"pointer":"/a"}]}`)
	f.Fuzz(func(t *testing.T, attribute, data string) {
		if user, err := newUser([]byte(data)); err == nil {
			_ = user.view().String()
		}
		eventdata.FieldsOf([]byte(data)).Texts()
		a := &event.Recorded{Event: event.Event{
			DataContentType: headers.ContentProblem, Data: []byte(data), Extensions: map[string]event.Value{managers.ReplyAttribute: event.String(attribute)},
		}}
		if p := problems.Of(client.AsProblem(a)); p.Status < 400 || p.Status > 599 {
			t.Errorf("a problem has the status %d", p.Status)
		}
		w := httptest.NewRecorder()
		if err := (&exchange{servedSite: &servedSite{}, w: w}).answer(&sitedef.Route{}, a); err == nil && (w.Code < 200 || w.Code > 599 || w.Header().Get(headers.RequestID) != "") {
			t.Errorf("got status %d and headers %v", w.Code, w.Header())
		}
	})
}
