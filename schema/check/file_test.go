package check

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

// shop is the file of Parse's documentation.
const shop = `set: shop
types:
  order.seen:   {data: {type: object}}
  order.place:  {kind: request, data: {$ref: "#/schemas/Order"}, response: {type: object}}
  order.price:  {kind: request, recorded: false}
  chat.session: {kind: tunnel, kept: true}
closed: [order.]
schemas:
  Order: {type: object, required: [items], properties: {items: {type: array}}}`

func TestParseReadsAFile(t *testing.T) {
	t.Parallel()
	f := parse(t, shop)
	if f.Set != "shop" || len(f.Closed) != 1 || f.Closed[0] != "order." {
		t.Errorf("got set %q, closed %q", f.Set, f.Closed)
	}
	type facts struct {
		name, kind     string
		recorded, kept bool
	}
	want := []facts{
		{"chat.session", event.KindTunnel, true, true},
		{"order.place", event.KindRequest, true, false},
		{"order.price", event.KindRequest, false, false},
		{"order.seen", event.KindNotification, true, false},
	}
	for i, typ := range f.Types {
		if got := (facts{typ.Name(), typ.Kind(), typ.Recorded(), typ.Kept()}); got != want[i] {
			t.Errorf("got %v, want %v", got, want[i])
		}
	}
	place := f.Types[1]
	if err := place.CheckData("", []byte(`{"items":[1]}`)); err != nil {
		t.Error(err)
	}
	checkCode(t, place.CheckData("", []byte(`{}`)), event.CodeInvalid)
	checkCode(t, place.CheckResponse("", []byte(`[]`)), event.CodeInvalid)
}

func TestParseNamesTheLineOfAMistake(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ text, want string }{
		"no set":                {"types: {}", "types.yaml:1: /set is no name"},
		"a list":                {"- a", "types.yaml:1: "},
		"unknown member":        {"set: a\nshemas: {}", "types.yaml:2: /shemas is unknown; there are set, types, closed, schemas"},
		"unknown field":         {"set: a\ntypes:\n  b:\n    date: {}", "types.yaml:4: /types/b/date is unknown"},
		"unknown kind":          {"set: a\ntypes:\n  b:\n    kind: event", "types.yaml:4: /types/b/kind must be one of"},
		"response of a notice":  {"set: a\ntypes:\n  b: {response: {}}", "types.yaml:3: /types/b/response belongs to a request"},
		"kept request":          {"set: a\ntypes:\n  b: {kind: request, kept: true}", "/types/b/kept belongs to a tunnel"},
		"unrecorded notice":     {"set: a\ntypes:\n  b: {recorded: false}", "/types/b/recorded belongs to a request"},
		"flag":                  {"set: a\ntypes:\n  b: {kind: tunnel, kept: 1}", "/types/b/kept must be true or false"},
		"own type":              {"set: a\ntypes:\n  edri.b: {}", "types.yaml:3: /types/edri.b begins with edri."},
		"own prefix":            {"set: a\nclosed:\n- edri.kv", "types.yaml:2: /closed begins with edri."},
		"all is closed":         {"set: a\nclosed: ['']", "/closed is no name"},
		"misspelt keyword":      {"set: a\ntypes:\n  b:\n    data:\n      requred: [c]", "types.yaml:5: /types/b/data/requred is no keyword"},
		"value of a keyword":    {"set: a\ntypes:\n  b:\n    data:\n      properties:\n        c/d:\n          type: int", "types.yaml:7: /types/b/data/properties/c~1d/type must be one or some"},
		"no schema":             {"set: a\ntypes:\n  b: {data: object}", "/types/b/data must be a schema"},
		"missing schema":        {"set: a\ntypes:\n  b: {data: {$ref: '#/schemas/C'}}", "names the schema C, which is not there"},
		"other document":        {"set: a\ntypes:\n  b: {data: {$ref: 'file:///etc/passwd'}}", "other documents are never loaded"},
		"remote document":       {"set: a\ntypes:\n  b: {data: {$ref: 'http://example.com/a.json'}}", "other documents are never loaded"},
		"relative document":     {"set: a\ntypes:\n  b: {data: {$ref: 'other.json#/schemas/C'}}", "other documents are never loaded"},
		"another draft":         {"set: a\ntypes:\n  b: {data: {$schema: 'http://json-schema.org/draft-04/schema#'}}", "must be https://json-schema.org/draft/2020-12/schema"},
		"mistake in a schema":   {"set: a\ntypes:\n  b: {data: {$ref: '#/schemas/C'}}\nschemas:\n  C:\n    minLength: -1", "types.yaml:6: /schemas/C/minLength must be a whole number"},
		"mistake in an unused":  {"set: a\nschemas:\n  C:\n    minLength: 1.5", "types.yaml:4: /schemas/C/minLength must be a whole number"},
		"name of a schema":      {"set: a\nschemas: {a b: {}}", "/schemas/a b must be named by"},
		"a circle":              {"set: a\nschemas:\n  C: {$ref: '#/schemas/D'}\n  D: {allOf: [{$ref: '#/schemas/C'}]}", "refers to itself for the same value"},
		"pattern":               {"set: a\nschemas: {C: {pattern: '(?=a)'}}", "must be a regular expression of the syntax RE2"},
		"name twice":            {"set: a\ntypes:\n  b: {}\n  b: {}", "types.yaml:4: \"b\" stands there twice"},
		"number":                {"set: a\nschemas: {C: {minimum: 0x10}}", "types.yaml:2: \"0x10\" is no number as JSON has it"},
		"alias":                 {"set: a\nschemas:\n  C: &c {}\n  D: *c", "types.yaml:4: an alias is not supported"},
		"two documents":         {"set: a\n---\nset: b", "a second YAML document begins"},
		"no YAML":               {"set: [", "types.yaml: "},
		"name that is a number": {"set: 5", "needs quotes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := Parse("types.yaml", []byte(c.text))
			checkCode(t, err, event.CodeInvalid)
			if !strings.Contains(errorText(err), c.want) {
				t.Errorf("got %v, want %q in it", err, c.want)
			}
		})
	}
}

func TestOnlyJSONIsChecked(t *testing.T) {
	t.Parallel()
	typ := parse(t, "set: a", "types:", "  b: {kind: request, data: {type: object}, response: {type: object}}").Types[0]
	for contentType, checked := range map[string]bool{
		"":                                  true,
		"application/json":                  true,
		"application/json; charset=utf-8":   true,
		"application/vnd.order+json":        true,
		"text/plain":                        false,
		"application/octet-stream":          false,
		"application/problem+json":          true,
		"Application/Problem+JSON; a=b; c ": true,
	} {
		if err := typ.CheckData(contentType, []byte("1")); (err != nil) != checked {
			t.Errorf("data of type %q: got error %v, want one: %v", contentType, err, checked)
		}
		isProblem := strings.Contains(strings.ToLower(contentType), "problem")
		if err := typ.CheckResponse(contentType, []byte("1")); (err != nil) != (checked && !isProblem) {
			t.Errorf("response of type %q: got error %v", contentType, err)
		}
	}
	if err := typ.CheckData("", nil); err == nil {
		t.Error("missing data passes")
	}
}

// Every node must be able to decode the types of a file that one node has accepted.
func FuzzParse(f *testing.F) {
	f.Add(shop)
	f.Add("set: a\ntypes: &t {b: {data: {enum: [1.0, .inf, *t]}}}")
	f.Fuzz(func(t *testing.T, text string) {
		file, err := Parse("types.yaml", []byte(text))
		if err != nil {
			if event.CodeOf(err) == event.CodeInternal {
				t.Errorf("got error %v", err)
			}
			return
		}
		for _, typ := range file.Types {
			if _, err := Decode(typ.Encode()); err != nil {
				t.Errorf("decode %s: %v", typ.Encode(), err)
			}
		}
	})
}
