package check

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// pet returns an alternative that its property kind tells apart.
func pet(kind, properties string) string {
	return `{type: object, required: [kind], properties: {kind: {const: ` + kind + `}, ` + properties + `}}`
}

// optional returns a schema whose property a may be null or fit a definition.
func optional(definition string) string {
	return `{properties: {a: {anyOf: [{$ref: "#/$defs/A"}, {type: "null"}]}}, $defs: {A: ` + definition + `}}`
}

// treeOf returns a schema that refers to itself through another one.
func treeOf(leaf string) string {
	return `{$ref: "#/$defs/Node", $defs: {Node: {type: object, properties: {kids: {$ref: "#/$defs/Kids"}}},
  Kids: {type: array, items: {anyOf: [{$ref: "#/$defs/Node"}, ` + leaf + `]}}}}`
}

// Each pair is a schema and a wider one. The way back is a break, which begins with the third text.
func TestWideningIsNoBreakAndNarrowingIsOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string][3]string{
		"may be null":        {`{type: string}`, `{anyOf: [{type: string}, {type: "null"}]}`, `/data/type no longer allows null`},
		"types to anyOf":     {`{type: [string, boolean]}`, `{anyOf: [{type: boolean}, {type: integer}, {type: string}]}`, `/data/type no longer allows integer`},
		"anyOf to types":     {`{anyOf: [{type: string, maxLength: 3}, {type: "null"}]}`, `{type: [string, "null"], maxLength: 4}`, `/data/anyOf/0/maxLength is stricter`},
		"enum to constants":  {`{enum: [a, b]}`, `{anyOf: [{const: c}, {const: b}, {const: a}]}`, `/data/enum no longer allows "c"`},
		"constants to enum":  {`{oneOf: [{const: 1}, {const: 2}]}`, `{type: integer, enum: [1, 2, 3]}`, `/data/oneOf has no schema`},
		"enum to text":       {`{enum: [ab, ac]}`, `{type: string, maxLength: 2, pattern: ^a}`, `/data/enum is new`},
		"new alternative":    {`{anyOf: [{type: string}, {type: integer}]}`, `{anyOf: [{type: array}, {type: integer}, {type: string}]}`, `/data/anyOf has no schema that accepts all that /data/anyOf/0 accepted`},
		"nested anyOf":       {`{anyOf: [{anyOf: [{const: 1}, {const: 2}]}, {type: "null"}]}`, `{anyOf: [{const: 2}, {anyOf: [{type: "null"}, {const: 1}, {const: 3}]}]}`, `/data/anyOf`},
		"in a definition":    {optional(`{type: object, required: [b]}`), optional(`{type: object}`), `/data/$defs/A/required has "b"`},
		"recursive":          {treeOf(`{type: integer}`), treeOf(`{type: number}`), `/data/$defs/Kids/items/anyOf/1/type no longer allows numbers that are no integers`},
		"root is recursive":  {`{maxItems: 2, items: {$ref: "#"}}`, `{maxItems: 2, items: {maxItems: 3, items: {$ref: "#"}}}`, `/data/maxItems is stricter: 2, before 3`},
		"under allOf":        {`{allOf: [{required: [a]}, {properties: {a: {maximum: 1}}}]}`, `{allOf: [{properties: {a: {maximum: 2}}}, {required: [a]}]}`, `/data/allOf/1/properties/a/maximum is stricter`},
		"part of allOf gone": {`{allOf: [{required: [a]}, {required: [b]}]}`, `{required: [b]}`, `/data/allOf/0/required has "a"`},
		"into allOf":         {`{type: string, maxLength: 1}`, `{allOf: [{type: string}, {maxLength: 2}]}`, `/data/maxLength is stricter`},
		"two unions":         {`{allOf: [{anyOf: [{required: [a]}, {required: [b]}]}, {anyOf: [{required: [c]}, {required: [d]}]}]}`, `{allOf: [{anyOf: [{required: [a]}, {required: [b]}]}, {anyOf: [{required: [c]}, {required: [d]}, {required: [e]}]}]}`, `/data/allOf/1/anyOf has no schema`},
		"new kind":           {`{oneOf: [` + pet("cat", "") + `, ` + pet("dog", "") + `]}`, `{oneOf: [` + pet("cat", "") + `, ` + pet("eel", "") + `, ` + pet("dog", "") + `]}`, `/data/oneOf has no schema`},
		"within a kind":      {`{oneOf: [` + pet("cat", "n: {maximum: 7}") + `, ` + pet("dog", "") + `]}`, `{oneOf: [` + pet("cat", "n: {maximum: 9}") + `, ` + pet("dog", "n: {}") + `]}`, `/data/oneOf/0/properties/n/maximum is stricter`},
		"optional parts":     {`{anyOf: [{properties: {a: {type: string}}}]}`, `{anyOf: [{properties: {a: {type: string}}}, {properties: {b: {type: string}}}]}`, `/data/anyOf/0/properties/a/type`},
		"values of a map":    {`{additionalProperties: {type: integer}}`, `{additionalProperties: {anyOf: [{type: integer}, {type: "null"}]}}`, `/data/additionalProperties/type no longer allows null`},
		"opened":             {`{additionalProperties: false}`, `{}`, `/data/additionalProperties has changed`},
		"pattern gone":       {`{type: string, pattern: a}`, `{type: string}`, `/data/pattern has changed`},
		"by patterns":        {`{patternProperties: {^x: {type: integer}}, additionalProperties: false}`, `{properties: {a: {}}, patternProperties: {^x: {type: number}}, additionalProperties: false}`, `/data/properties/a is gone`},
		"tuple":              {`{items: [{type: integer}], additionalItems: false}`, `{prefixItems: [{type: number}, {}], items: false}`, `/data/additionalItems accepts nothing`},
		"unevaluated":        {`{allOf: [{properties: {a: {}}}], unevaluatedProperties: false}`, `{allOf: [{properties: {a: {}, b: {type: string}}}], unevaluatedProperties: false}`, `/data has changed, and must not beside`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			narrow, wide := version(t, c[0], ""), version(t, c[1], "")
			if breaks := Compare(narrow, wide); len(breaks) > 0 {
				t.Errorf("widening has the breaks %v", breaks)
			}
			if breaks := Compare(wide, narrow); len(breaks) == 0 || !strings.HasPrefix(breaks[0].String(), c[2]) {
				t.Errorf("narrowing has the breaks %v, want %s", breaks, c[2])
			}
		})
	}
}

func TestNewPropertiesInAlternativesAreNoBreak(t *testing.T) {
	t.Parallel()
	const card, bank = `{required: [number], properties: {holder: {type: string}}}`, `{required: [iban], properties: {%s}}`
	for _, c := range [][2]string{
		{optional(`{type: object, properties: {b: {}}}`), optional(`{type: object, properties: {b: {}, c: {type: string}}}`)},
		{`{anyOf: [` + card + `, ` + fmt.Sprintf(bank, "") + `]}`, `{anyOf: [` + card + `, ` + fmt.Sprintf(bank, "holder: {type: string}") + `]}`},
		{`{allOf: [{required: [a]}, {properties: {b: {}}}]}`, `{allOf: [{required: [a]}, {properties: {b: {}, c: {type: string}}}]}`},
	} {
		if breaks := Compare(version(t, c[0], ""), version(t, c[1], "")); len(breaks) > 0 {
			t.Errorf("%s to %s: got breaks %v", c[0], c[1], breaks)
		}
	}
}

// Each change looks like a widening from nearby, and refuses the data.
func TestHiddenBreaksAreFound(t *testing.T) {
	t.Parallel()
	const pair = `{prefixItems: [{anyOf: [{$ref: "#/$defs/A"}, {type: array}]}, {$ref: "#/$defs/B"}],
  $defs: {A: {type: array, prefixItems: [{$ref: "#/$defs/B"}, {maximum: %d}]}, B: {type: array, items: {$ref: "#/$defs/A"}}}}`
	for name, c := range map[string][3]string{
		"oneOf overlaps":           {`{oneOf: [{type: integer}, {type: string}]}`, `{oneOf: [{type: integer}, {type: [string, number]}]}`, `1`},
		"oneOf with a new member":  {`{oneOf: [{required: [a]}, {required: [b]}]}`, `{oneOf: [{required: [a]}, {required: [b]}, {required: [c]}]}`, `{"a":1,"c":1}`},
		"kind without type":        {`{oneOf: [{required: [k], properties: {k: {const: 1}}}]}`, `{oneOf: [{required: [k], properties: {k: {const: 1}}}, {required: [k], properties: {k: {const: 2}}}]}`, `1`},
		"under not":                {`{not: {anyOf: [{type: string}]}}`, `{not: {anyOf: [{type: string}, {type: "null"}]}}`, `null`},
		"under if":                 {`{if: {$ref: "#/$defs/A"}, then: false, $defs: {A: {const: 1}}}`, `{if: {$ref: "#/$defs/A"}, then: false, $defs: {A: {enum: [1, 2]}}}`, `2`},
		"named in another part":    {`{allOf: [{properties: {a: {}}}, {}]}`, `{allOf: [{properties: {a: {}}}, {properties: {a: {type: string}}}]}`, `{"a":1}`},
		"named in an alternative":  {`{anyOf: [{properties: {a: {properties: {b: {}}}}}]}`, `{properties: {a: {properties: {b: {type: string}}}}}`, `{"a":{"b":1}}`},
		"required before":          {`{required: [a]}`, `{required: [a], properties: {a: {type: string}}}`, `{"a":1}`},
		"closed in one part":       {`{allOf: [{properties: {a: {}}}, {}]}`, `{allOf: [{properties: {a: {}}}, {additionalProperties: false}]}`, `{"a":1}`},
		"pattern of names is gone": {`{patternProperties: {a: {}}, additionalProperties: false}`, `{additionalProperties: false}`, `{"a":1}`},
		"typed by unevaluated":     {`{unevaluatedProperties: {type: integer}}`, `{properties: {a: {type: string}}}`, `{"a":1}`},
		"assumed in a failed try":  {fmt.Sprintf(pair, 2), fmt.Sprintf(pair, 1), `[[],[[[],2]]]`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			last, next := version(t, c[0], ""), version(t, c[1], "")
			if last.CheckData("", []byte(c[2])) != nil || next.CheckData("", []byte(c[2])) == nil {
				t.Fatal("the data shows no break")
			}
			if len(Compare(last, next)) == 0 {
				t.Error("got no break")
			}
		})
	}
}

func TestLargeUnionsAreCompared(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	union := func(word string, n int, properties string) *Type {
		var b strings.Builder
		for i := range n {
			b.WriteString(pet(fmt.Sprint("kind", i), properties) + ",")
		}
		return version(t, `{`+word+`: [`+b.String()+`]}`, "")
	}
	for _, word := range []string{"anyOf", "oneOf"} {
		if breaks := Compare(union(word, 200, "a: {type: integer}"), union(word, 201, "a: {type: number}")); len(breaks) > 0 {
			t.Errorf("%s: got breaks %v", word, breaks)
		}
	}
}

func TestARefusalNamesTheAlternativeThatWasMeant(t *testing.T) {
	t.Parallel()
	pets := `{oneOf: [` + pet("cat", "n: {maximum: 9}") + `, ` + pet("dog", "n: {type: string}") + `]}`
	for _, c := range [][3]string{
		{optional(`{type: object, required: [b]}`), `{"a":{}}`, `/a/b is missing`},
		{optional(`{type: object}`), `{"a":1}`, `/a must be an object or null`},
		{optional(`{type: string, enum: [b, c]}`), `{"a":"d"}`, `/a must be one of "b", "c"`},
		{pets, `{"kind":"cat","n":10}`, `/n must be at most 9`},
		{pets, `{"kind":"eel"}`, `must fit exactly one of the schemas under oneOf`},
		{`{oneOf: [{}, {}]}`, `1`, `must fit exactly one of the schemas under oneOf`},
		{`{anyOf: [{required: [a]}, {required: [b]}]}`, `{}`, `must fit one of the schemas under anyOf`},
		{`{anyOf: [` + strings.Repeat(`{required: [a], maxProperties: 0},`, 1000) + `]}`, `{"b":1}`, `must fit one of the schemas under anyOf`},
		{`{not: {}}`, `1`, `must not fit the schema under not`},
		{`{const: [1, 2]}`, `1`, `must be [1,2]`},
	} {
		if got := errorText(version(t, c[0], "").CheckData("", []byte(c[1]))); got != c[2] {
			t.Errorf("%s: got %q, want %q", c[1], got, c[2])
		}
	}
}
