package receive

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/schema/check"
)

const sharedSchemas = `
schemas:
  Stars: {enum: [1, 2, 3]}
  Cat: {type: object, required: [kind, indoor], properties: {kind: {const: cat}, indoor: {type: boolean}, age: {type: integer}}}
  Dog: {type: object, required: [kind, trained], properties: {kind: {const: dog}, trained: {type: boolean}, age: {type: string}}}
`

func typeWith(t *testing.T, schema string) *eventdata.Type {
	t.Helper()
	file, err := check.Parse(sitedef.TypesFile, []byte("set: s\ntypes: {sent: {data: "+schema+"}}"+sharedSchemas))
	if err != nil {
		t.Fatal(err)
	}
	return eventdata.NewType(file.Types[0])
}

// dataOfForm returns the data of a form, or why it is refused. A query may come first: "?QUERY FORM".
func dataOfForm(t *eventdata.Type, form string) string {
	r := httptest.NewRequest(http.MethodPost, "/", nil)
	query, body, hasBody := "", form, true
	if strings.HasPrefix(form, "?") {
		query, body, hasBody = strings.Cut(form[1:], " ")
	}
	if hasBody {
		r = httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		r.Header.Set("Content-Type", headers.ContentForm)
	}
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", headers.ContentJSON)
	}
	r.URL.RawQuery = query
	f, wrong, err := Fields((&sitedef.Route{Method: http.MethodPost, Notify: t}), r, nil, nil)
	if err != nil {
		return err.Error()
	}
	data, err := f.DataOf(t, nil, wrong, headers.IsForm(r))
	if err != nil {
		return err.Error()
	}
	return string(data)
}

// The field a has each schema. A schema that begins with ! is required.
func TestFieldsAreReadAsBrowsersSendThem(t *testing.T) {
	t.Parallel()
	const notInteger = "/a must be an integer"
	for schema, forms := range map[string]map[string]string{
		`{type: integer}`: {
			"a=05": "5", "a=-007": "-7", "a=%2B5": "5", "a=+5+": "5", "a=5.0": "5", "a=1e3": "1000", "a=0": "0", "a=": "{}",
			"a=12345678901234567890": "12345678901234567890",
			"a=1.000":                notInteger, "a=1,000": notInteger, "a=1.5": notInteger, "a=0x10": notInteger, "a=-": notInteger,
			"a=1&a=2": "/a is given twice",
		},
		`{type: number}`:  {"a=.5": "0.5", "a=-.5": "-0.5", "a=01.50": "1.50", "a=1.000": "1.000", "a=5.": "5", "a=1,5": "/a must be a number", "a=.": "/a must be a number"},
		`{type: boolean}`: {"": "{}", "a=on": "true", "a=1": "true", "a=No": "false", "a=maybe": "/a must be a boolean"},
		`!{type: boolean}`: {
			"": "false", "a=false&a=true": "true", "a=on&a=0": "true", "a=&a=on": "true", "a=on&a=on": "/a is given twice",
			"a=": "/a is missing", "{}": "/a is missing",
		},
		`!{const: true}`:                                                             {"a=on": "true", "": "/a is missing"},
		`!{type: array, items: {type: integer}}`:                                     {"": "[]", "a=": "[]", "a=01": "[1]", "a=1&a=2&a=": "[1,2]", "a=1&a=x": "/a/1 must be an integer"},
		`{type: array, minItems: 1, items: {enum: [x, z]}}`:                          {"a=": "{}", "a=x&a=": `["x"]`},
		`{type: string}`:                                                             {"a=": `""`, "a=05": `"05"`, "a=x%0D%0Ay": `"x\r\ny"`},
		`{type: string, maxLength: 3}`:                                               {"a=x%0D%0Ay": `"x\ny"`},
		`{type: string, pattern: "@"}`:                                               {"a=": "{}"},
		`{type: string, format: date}`:                                               {"a=": "{}"},
		`!{type: string, minLength: 2}`:                                              {"a=": "/a must have at least 2 characters"},
		`{enum: [red, green]}`:                                                       {"a=": "{}", "a=red": `"red"`},
		`{enum: [1, 2.5, all, true]}`:                                                {"a=01": "1", "a=2.5": "2.5", "a=all": `"all"`, "a=on": "true"},
		`{$ref: "#/schemas/Stars"}`:                                                  {"a=2": "2", "a=": "{}"},
		`{allOf: [{$ref: "#/schemas/Stars"}, {maximum: 2}]}`:                         {"a=2": "2", "a=3": "/a must be at most 2"},
		`{allOf: [{type: number}, {type: integer}]}`:                                 {"a=1.000": "/a must be a number; /a must be an integer"},
		`{anyOf: [{type: integer}, {type: "null"}]}`:                                 {"a=3": "3", "a=": "{}"},
		`!{anyOf: [{type: integer}, {type: "null"}]}`:                                {"a=": "null", "": "null"},
		`{oneOf: [{type: integer}, {const: all}]}`:                                   {"a=3": "3", "a=all": `"all"`},
		`{type: [integer, string]}`:                                                  {"a=3": `"3"`},
		`{anyOf: [{type: array, items: {$ref: "#/schemas/Stars"}}, {type: "null"}]}`: {"a=1": "[1]", "a=1&a=3": "[1,3]"},
	} {
		field, isRequired := strings.CutPrefix(schema, "!")
		of := typeWith(t, fmt.Sprintf("{required: [%s], properties: {a: %s}}", map[bool]string{true: "a"}[isRequired], field))
		for form, want := range forms {
			if want != "{}" && want[0] != '/' {
				want = `{"a":` + want + "}"
			}
			if got := dataOfForm(of, form); got != want {
				t.Errorf("%s, %q: got %s, want %s", schema, form, got, want)
			}
		}
	}
}

// generated has the forms in which Pydantic writes enums, optional fields and a model that contains itself.
const generated = `{"$id": "https://shop.example/order", "$ref": "#/$defs/Order", "$defs": {
  "Size": {"enum": [1, 2], "title": "Size", "type": "integer"},
  "Order": {"type": "object", "required": ["size", "gift"], "properties": {
    "size": {"$ref": "#/$defs/Size"}, "gift": {"type": "boolean"},
    "spare": {"anyOf": [{"$ref": "#/$defs/Size"}, {"type": "null"}], "default": null},
    "age": {"anyOf": [{"type": "integer", "minimum": 18}, {"type": "null"}], "default": null},
    "pair": {"type": "array", "prefixItems": [{"type": "integer"}, {"type": "integer"}]},
    "parts": {"type": "array", "items": {"$ref": "#/$defs/Order"}}}}}}`

func TestFieldsFollowDefinitionsAndAlternatives(t *testing.T) {
	t.Parallel()
	const pets = `{oneOf: [{$ref: "#/schemas/Cat"}, {$ref: "#/schemas/Dog"}], discriminator: {propertyName: kind}}`
	const draft7 = `{$schema: "http://json-schema.org/draft-07/schema#", definitions: {n: {type: number}}, properties: {a: {$ref: "#/definitions/n"}}}`
	for _, c := range []struct{ schema, form, want string }{
		{generated, "size=02&spare=&age=", `{"gift":false,"size":2}`},
		{generated, "size=1&spare=2&age=18&pair=1&pair=2&gift=on", `{"age":18,"gift":true,"pair":[1,2],"size":1,"spare":2}`},
		{generated, "size=1&age=7&color=red", "/color is unknown; /age must be at least 18"},
		{pets, "kind=cat&age=3", `{"age":3,"indoor":false,"kind":"cat"}`},
		{pets, "kind=dog&age=3", `{"age":"3","kind":"dog","trained":false}`},
		{draft7, "a=.5", `{"a":0.5}`},
	} {
		if got := dataOfForm(typeWith(t, c.schema), c.form); got != c.want {
			t.Errorf("%.40s, %q: got %s, want %s", c.schema, c.form, got, c.want)
		}
	}
}

func TestAFormMayLeaveManyFieldsEmpty(t *testing.T) {
	t.Parallel()
	var properties, form []string
	for i := range 60 {
		properties, form = append(properties, fmt.Sprintf("f%d: {type: string, minLength: 1}", i)), append(form, fmt.Sprintf("f%d=", i))
	}
	if got := dataOfForm(typeWith(t, "{properties: {"+strings.Join(properties, ", ")+"}}"), strings.Join(form, "&")); got != "{}" {
		t.Errorf("got %s, want {}", got)
	}
}

func TestParametersThatARouteDoesNotUseNeverFailIt(t *testing.T) {
	t.Parallel()
	const named = "{properties: {name: {type: string}}"
	for _, c := range []struct{ schema, form, want string }{
		{named + "}", "?utm_source=a&utm_source=b&bad=%zz&%ff=%ff&a;b&& name=Ann", ""},
		{named + "}", "?" + strings.Repeat("a=1&", 20_000) + " name=Ann", ""},
		{named + "}", "?name=Prefilled name=Ann", ""},
		{named + "}", "?name=Ann&fbclid=1", ""},
		{named + "}", `?fbclid=1 {"name":"Ann"}`, ""},
		{named + "}", "name=Ann&color=red", "/color is unknown"},
		{named + "}", "?name=%ff ", "/name is not UTF-8"},
		{named + ", additionalProperties: {type: integer}}", "?utm_source=a&n=1 name=Ann", `{"n":1,"name":"Ann"}`},
		{named + ", additionalProperties: true, maxProperties: 1}", "?utm_source=a name=Ann", ""},
		{"{additionalProperties: false}", "?utm_source=a", "{}"},
		{"{type: object}", "?tag=a&tag=b&bad=%ff name=Ann", `{"name":"Ann","tag":["a","b"]}`},
		{"{type: object}", "?name=%ff", "/name is not UTF-8"}, // the query is all the data
	} {
		if got, want := dataOfForm(typeWith(t, c.schema), c.form), cmp.Or(c.want, `{"name":"Ann"}`); got != want {
			t.Errorf("%s, %.80q: got %s, want %s", c.schema, c.form, got, want)
		}
	}
}

func TestAFieldInAnotherCaseCannotOverrideAFieldOfTheRoute(t *testing.T) {
	t.Parallel()
	ann, bob := eventdata.Field{Value: eventdata.JSON("ann")}, eventdata.Field{Value: eventdata.JSON("bob")}
	for _, c := range []struct {
		given   eventdata.Fields
		refused bool
	}{
		{eventdata.Fields{"userId": ann, "userid": bob}, true},
		{eventdata.Fields{"userId": ann, "uſerId": bob}, true},
		{eventdata.Fields{"UserID": bob}, true},
		{eventdata.Fields{"userId": ann, "UserID": bob}, false},
		{eventdata.Fields{"userId": ann, "userid": ann}, false},
	} {
		data, err := c.given.DataOf(typeWith(t, "{type: object, additionalProperties: true}"), []string{"userId"}, nil, false)
		var got struct{ UserID string }
		if (err != nil) != c.refused || err == nil && (json.Unmarshal(data, &got) != nil || got.UserID != "ann") {
			t.Errorf("got %s and the error %v, want refused: %t", data, err, c.refused)
		}
	}
}

func TestAnEmptyInputKeepsItsIndexInAnArray(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ items, form, want string }{
		{"{type: integer}", "a=1&a=&a=3", "/a/1 must be an integer"},
		{"{type: [integer, 'null']}", "a=1&a=&a=3&a=", `{"a":[1,null,3,null]}`},
		{"{type: boolean}", "a=&a=on", "/a/0 must be"},
		{"{type: string}", "a=x&a=&a=y", `{"a":["x","","y"]}`},
		{"{type: string, minLength: 1}", "a=x&a=&a=y", "/a/1 must have at least 1 character"},
		{"{enum: [x, y, null]}", "a=x&a=&a=y", `{"a":["x",null,"y"]}`},
		{"{type: integer}", "a=1&a=&a=", `{"a":[1]}`},
		{"{type: integer}", "a=&a=", `{"a":[]}`},
	} {
		site, faults := sitedef.Load(fstest.MapFS{
			sitedef.SiteFile:  {Data: []byte("{}")},
			sitedef.TypesFile: {Data: []byte("set: s\ntypes: {sent: {data: {properties: {a: {type: array, items: " + c.items + "}}}}}")},
		})
		if faults != nil {
			t.Fatal(faults)
		}
		if got := dataOfForm(site.TypeOf("sent"), c.form); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s for %s: got %s, want %s", c.form, c.items, got, c.want)
		}
	}
}
