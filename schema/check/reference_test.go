package check

import (
	"bytes"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

const draft7URL = `$schema: "http://json-schema.org/draft-07/schema#"`

// extended has schemas that need feature.ExtendedSchemas, with data that fits and data that does not.
var extended = map[string]struct{ schema, named, good, bad string }{
	"$defs":                {`{$defs: {C: {enum: [red]}}, properties: {c: {$ref: "#/$defs/C"}}}`, ``, `{"c":"red"}`, `{"c":"blue"}`},
	"definitions":          {`{definitions: {C: {type: string}}, allOf: [{$ref: "#/definitions/C"}]}`, ``, `"a"`, `1`},
	"both with one name":   {`{$defs: {C: {minimum: 1}}, definitions: {C: {maximum: 2}}, allOf: [{$ref: "#/$defs/C"}, {$ref: "#/definitions/C"}]}`, ``, `2`, `3`},
	"the root":             {`{type: array, items: {$ref: "#"}}`, ``, `[[[]]]`, `[[1]]`},
	"a property":           {`{properties: {a: {type: "null"}, b: {$ref: "#/properties/a"}}}`, ``, `{"b":null}`, `{"b":1}`},
	"escapes":              {`{$defs: {"a/b~ %ä": {type: "null"}}, $ref: "#/$defs/a~1b~0%20%25ä"}`, ``, `null`, `1`},
	"each other":           {`{$ref: "#/$defs/A", $defs: {A: {type: array, items: {$ref: "#/$defs/B"}}, B: {maxItems: 1, items: {$ref: "#/$defs/A"}}}}`, ``, `[[[1]]]`, `[[1]]`},
	"anchor":               {`{$ref: "#a", $defs: {A: {$anchor: a, type: "null"}, B: {$id: other, $anchor: a}}}`, ``, `null`, `1`},
	"anchor of draft 7":    {`{` + draft7URL + `, items: {$ref: "#a"}, definitions: {A: {$id: "#a", type: "null"}}}`, ``, `[null]`, `[1]`},
	"$id changes the base": {`{$defs: {A: false}, items: {$id: "urn:x:y", $defs: {A: {type: "null"}}, $ref: "#/$defs/A"}}`, ``, `[null]`, `[1]`},
	"$id twice":            {`{prefixItems: [{$id: N, type: array, items: {$ref: N}}, {$id: N, type: array, items: {$ref: N}}, {$ref: N}]}`, ``, `[[],[[]],[]]`, `[[],[],[1]]`},
	"$id under schemas":    {`{$id: "https://a.test/v1/order", items: {$ref: "parts/line"}}`, `L: {$id: "https://a.test/v1/parts/line", $ref: "sku#/$defs/S"}, S: {$id: "https://a.test/v1/parts/sku", $defs: {S: {type: string}}}, U: {}`, `["a"]`, `[1]`},
	"name of a file":       {`{$ref: "./common.json#/definitions/Id"}`, `common.json: {definitions: {Id: {$ref: "file://common.json#/definitions/N"}, N: {type: integer}}}`, `1`, `"a"`},
	"within schemas":       {`{$ref: "#/schemas/A/items"}`, `A: {items: {$ref: "#/$defs/B"}, $defs: {B: {type: "null"}}}`, `null`, `[]`},
	"OpenAPI's components": {`{$ref: "#/components/schemas/A"}`, `A: {type: "null"}`, `null`, `1`},
	"pasted":               {`{items: {$defs: {A: {type: "null"}}, items: {$ref: "#/$defs/A"}}}`, ``, `[[null]]`, `[[1]]`},
	"a name is taken":      {`{$defs: {A: {minimum: 1}}, allOf: [{$ref: "#/$defs/A"}, {$ref: "#/schemas/b.data.A"}]}`, `b.data.A: {maximum: 2}`, `1`, `0`},
	"names of keywords":    {`{$id: a, properties: {$ref: {const: {$ref: "#/none"}}, $id: {type: "null"}}}`, ``, `{"$ref":{"$ref":"#/none"}}`, `{"$id":1}`},
	"unused definitions":   {`{type: "null", $defs: {A: {pattern: "(?=a)", $ref: elsewhere}}}`, ``, `null`, `1`},
	"notes":                {`{discriminator: {propertyName: k}, example: 1, contentSchema: false, type: string}`, ``, `"a"`, `1`},
	"draft 7":              {`{` + draft7URL + `, type: "null"}`, ``, `null`, `1`},
	"beside $ref":          {`{` + draft7URL + `, title: a, type: "null", $ref: "#/definitions/A", definitions: {A: {type: "null"}}}`, ``, `null`, `1`},
	"tuple":                {`{items: [{type: string}, {$ref: "#/items/0"}]}`, ``, `["a","b",1]`, `["a",1]`},
	"rest of a tuple":      {`{items: [{type: string}], additionalItems: {type: integer}}`, ``, `["a",1]`, `["a","b"]`},
	"empty tuple":          {`{items: [], additionalItems: false}`, ``, `[]`, `[1]`},
	"rest of no tuple":     {`{items: {type: integer}, additionalItems: false}`, ``, `[1,2]`, `["a"]`},
	"dependent names":      {`{dependencies: {a: [b], c: {required: [d]}}}`, ``, `{"a":1,"b":1}`, `{"a":1}`},
	"dependent schema":     {`{dependencies: {a: [b], c: {required: [d]}}}`, ``, `{"c":1,"d":1}`, `{"c":1}`},
	"count with a point":   {`{maxLength: 2.0}`, ``, `"ab"`, `"abc"`},
	"huge count":           {`{maxLength: 9007199254740991, type: string}`, ``, `"ab"`, `1`},
	"empty enum":           {`{items: {enum: []}}`, ``, `[]`, `[null]`},
	"value twice":          {`{enum: [1, 1.0]}`, ``, `1`, `2`},
	"long repetition":      {`{pattern: "^[A-Za-z0-9_.-]{1,255}$"}`, ``, `"a.b"`, `"a b"`},
	"escape in a pattern":  {`{patternProperties: {'^\u00e4': false}}`, ``, `{"a":1}`, `{"ä":1}`},
}

func TestSchemasOfOtherToolsAreChecked(t *testing.T) {
	t.Parallel()
	for name, c := range extended {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			parsed := version(t, c.schema, c.named)
			decoded, err := Decode(parsed.Encode())
			if err != nil {
				t.Fatal(err)
			}
			bundled, err := Decode(parsed.Bundle())
			if err != nil {
				t.Fatalf("bundle %s: %v", parsed.Bundle(), err)
			}
			for way, typ := range map[string]*Type{"parsed": parsed, "decoded": decoded, "bundled": bundled} {
				if err := typ.CheckData("", []byte(c.good)); err != nil {
					t.Errorf("%s: %v", way, err)
				}
				checkCode(t, typ.CheckData("", []byte(c.bad)), event.CodeInvalid)
				if breaks := append(Compare(parsed, typ), Compare(typ, parsed)...); len(breaks) > 0 {
					t.Errorf("%s: got breaks %v", way, breaks)
				}
			}
		})
	}
}

func TestMistakesOfReferencesAndDraftsAreNamed(t *testing.T) {
	t.Parallel()
	for schema, want := range map[string]string{
		`{$ref: "#/$defs/A"}`:                                              `/data/$ref is "#/$defs/A", and no schema stands there`,
		`{$ref: "#/properties", properties: {}}`:                           `no schema stands there`,
		`{$ref: "#/default", default: {}}`:                                 `no schema stands there`,
		`{$ref: "#a"}`:                                                     `no schema stands there`,
		`{$ref: "#"}`:                                                      `/data refers to itself for the same value`,
		`{$ref: "#/$defs/A", $defs: {A: {not: {$ref: "#"}}}}`:              `refers to itself for the same value`,
		`{dependencies: {a: {$ref: "#"}}}`:                                 `refers to itself for the same value`,
		`{$id: "https://a.test/v1/a", $ref: "b#/c"}`:                       `other documents are never loaded; put that schema under schemas, with the $id "https://a.test/v1/b"`,
		`{$ref: "` + draft2020URL + `"}`:                                   `other documents are never loaded`,
		`{$ref: a, $defs: {A: {$id: a}, B: {$id: a, not: {}}}}`:            `which different schemas have as their $id`,
		`{$ref: "#a", $defs: {A: {$anchor: a}, B: {$anchor: a, not: {}}}}`: `names the anchor "a", which different schemas have`,
		`{$id: "%zz"}`:                                                     `/data/$id must be a URI`,
		`{$id: "` + strings.Repeat("a", 1001) + `"}`:                       `/data/$id must have at most 1000 bytes`,
		`{$dynamicRef: "#a"}`:                                              `use $ref`,
		`{type: string, nullable: true}`:                                   `add it to type`,
		`{$defs: {A: {requred: [a]}}}`:                                     `/data/$defs/A/requred is no keyword`,
		`{` + draft7URL + `, items: {$ref: "#", maxItems: 1}}`:             `/data/items/maxItems stands beside $ref, where drafts 6 and 7 ignore it`,
		`{` + draft7URL + `, items: {prefixItems: [true]}}`:                `/data/items/prefixItems is newer than the draft`,
		`{$schema: "` + draft2020URL + `", items: [true]}`:                 `has the list under prefixItems`,
		`{$schema: "` + draft2020URL + `", dependencies: {}}`:              `use dependentRequired or dependentSchemas`,
		`{dependencies: {a: [1]}}`:                                         `must be a list of names`,
	} {
		_, err := Parse("types.yaml", []byte("set: a\ntypes: {b: {data: "+schema+"}}"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q in it", cut(schema, 100), err, want)
		}
	}
}

// Types keep their schemas as they were written, and their definitions stay apart in one description.
func TestDefinitionsOfSeveralTypesAreExported(t *testing.T) {
	t.Parallel()
	f := parse(t, "set: a", "types:",
		`  b: {kind: request, data: {$defs: {A: {const: 1}}, items: {$ref: "#/$defs/A"}}, response: {$defs: {A: {const: 2}}, $ref: "#/$defs/A"}}`,
		`  c/d: {data: {$defs: {A: {const: 3}}, discriminator: {propertyName: k}, items: [{$ref: "#/$defs/A"}, {$ref: "#/schemas/S"}], additionalItems: false}}`,
		`  c_d: {data: {$defs: {A: {const: 4}}, anyOf: [{$ref: "#/$defs/A"}, {$ref: "#/schemas/S/items"}, {$ref: "#/schemas/S"}]}}`,
		`schemas: {S: {items: {const: 5}}}`)
	text, err := f.YAML()
	if err != nil {
		t.Fatal(err)
	}
	for i, typ := range parse(t, string(text)).Types {
		if got, want := typ.Encode(), f.Types[i].Encode(); !bytes.Equal(got, want) || !bytes.Contains(got, []byte(`"$defs"`)) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if text, err = f.AsyncAPIJSON("1"); err != nil {
		t.Fatal(err)
	}
	root, err := decode(text, maxFileLevels)
	if err != nil {
		t.Fatal(err)
	}
	asyncDocument{t, root}.schema(root)
	for _, want := range []string{`"b.data.A":{"const":1}`, `"b.response.A":{"const":2}`, `:{"const":3}`, `"c_d.data.A":{"const":4}`, `{"additionalItems":false,"items":[`} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("%s lacks %s", text, want)
		}
	}
}
