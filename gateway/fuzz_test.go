package gateway

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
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
	file, err := check.Parse(typesFile, []byte(fuzzedTypes))
	if err != nil {
		f.Fatal(err)
	}
	typed := newEventType(file.Types[0])
	rt := &route{method: "POST", path: "/orders/{id}", wildcards: []string{"id"}}
	f.Fuzz(func(t *testing.T, media, query, body string) {
		r := httptest.NewRequest(http.MethodPost, "/orders/7", strings.NewReader(body))
		r.SetPathValue("id", "7")
		r.URL.RawQuery = query
		r.Header.Set("Content-Type", media)
		fields, wrong, err := rt.receive(r, nil, nil)
		for _, of := range []*eventType{typed, {name: "any", open: true}} {
			var data json.RawMessage
			if err == nil {
				data, err = fields.dataOf(of, rt.ownNames(), wrong, isForm(r))
			}
			if err == nil {
				if !json.Valid(data) || of.checkData(data) != nil {
					t.Fatalf("%s was taken", data)
				}
				continue
			}
			if p := problemOf(err); p.Status < 400 || p.Status > 499 || !json.Valid(encoded(p)) {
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
		site, faults := load(fstest.MapFS{
			siteFile: {Data: []byte(routes)}, typesFile: {Data: []byte(types)}, "pages/a.html": {Data: []byte(page)}, "static/a.css": {},
		}, pageFunctions, formatFunctions)
		if faults != nil {
			return
		}
		(&Handler{tasks: newTasks(), logger: slog.New(slog.DiscardHandler)}).serve(&Site{def: *site})
		if _, err := json.Marshal(site.openAPI()); err != nil {
			t.Error(err)
		}
	})
}

// eachMember agrees with the standard library.
func FuzzMembers(f *testing.F) {
	f.Add(`{ }`)
	f.Add(`{ "a\"" : [1, {"b": "}\\"}] , "":null,"\u00e4:":"," ,"":{}}`)
	f.Fuzz(func(t *testing.T, text string) {
		var want map[string]json.RawMessage
		if json.Unmarshal([]byte(text), &want) != nil || text[0] != '{' || !utf8.ValidString(text) {
			return
		}
		got := map[string]json.RawMessage{}
		eachMember([]byte(text), func(name string, value []byte) { got[name] = value })
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func FuzzHeaders(f *testing.F) {
	f.Add("text/html;q=NaN, */*", "a=b; c")
	f.Add("00-0123456789abcdef0123456789abcdef-1122334455667788-01", "a=\xff")
	f.Fuzz(func(t *testing.T, first, second string) {
		if q := quality(first, "text/html"); !(q >= 0 && q <= 1) {
			t.Errorf("got quality %v", q)
		}
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header = http.Header{"Traceparent": {first}, "Tracestate": {second}, "Cookie": {second}, "Edri-User": {first}}
		q := newQuestion(r)
		e := event.Event{ID: "1", Source: "/a", Type: "a", Data: encoded(q)}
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
	rt := &route{method: http.MethodPost, path: "/a/{id}/d/{rest...}"}
	f.Fuzz(func(t *testing.T, path string) {
		mux := http.NewServeMux()
		mux.HandleFunc(rt.pattern(), func(_ http.ResponseWriter, r *http.Request) {
			late := rt.asMade(httptest.NewRequest(http.MethodGet, laterPath, nil), r.URL.EscapedPath())
			if late.URL.Path != r.URL.Path || late.PathValue("id") != r.PathValue("id") || late.PathValue("rest") != r.PathValue("rest") {
				t.Errorf("got path %q, id %q, rest %q", late.URL.Path, late.PathValue("id"), late.PathValue("rest"))
			}
		})
		if r, err := http.NewRequest(rt.method, path, nil); err == nil {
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
		fieldsOf([]byte(data)).texts()
		a := &event.Recorded{Event: event.Event{
			DataContentType: contentProblem, Data: []byte(data), Extensions: map[string]event.Value{managers.ReplyAttribute: event.String(attribute)},
		}}
		if p := problemOf(client.AsProblem(a)); p.Status < 400 || p.Status > 599 {
			t.Errorf("a problem has the status %d", p.Status)
		}
		w := httptest.NewRecorder()
		if err := (&exchange{w: w}).answer(&route{}, a); err == nil && (w.Code < 200 || w.Code > 599 || w.Header().Get(requestID) != "") {
			t.Errorf("got status %d and headers %v", w.Code, w.Header())
		}
	})
}
