package check

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// version returns an event type with a schema, in YAML or JSON, and named ones that it may refer to.
func version(t *testing.T, schema, schemas string) *Type {
	t.Helper()
	return parse(t, "set: a", "types: {b: {data: "+schema+"}}", "schemas: {"+schemas+"}").Types[0]
}

func TestCompareAllowsWiderSchemas(t *testing.T) {
	t.Parallel()
	for name, c := range map[string][2]string{
		"optional property":       {`{properties: {a: {}}}`, `{properties: {a: {}, b: {type: string}}}`},
		"property gone":           {`{properties: {a: {type: string}}}`, `{type: [object, array, string, number, boolean, "null"]}`},
		"property, closed":        {`{properties: {a: {}}, additionalProperties: false}`, `{properties: {a: {}, b: {type: string}}, additionalProperties: false}`},
		"property, others open":   {`{additionalProperties: true}`, `{properties: {b: {type: string}}}`},
		"property, others typed":  {`{additionalProperties: {type: integer}}`, `{properties: {b: {type: number}}, additionalProperties: {type: integer}}`},
		"fewer required":          {`{required: [a, b]}`, `{required: [b]}`},
		"more types":              {`{type: integer}`, `{type: [number, "null"]}`},
		"more values":             {`{enum: [1, a]}`, `{enum: [b, a, 1.0]}`},
		"const to enum":           {`{const: 1}`, `{enum: [1, 2]}`},
		"enum gone":               {`{enum: [1]}`, `{}`},
		"wider bounds":            {`{minimum: 1, maximum: 5}`, `{exclusiveMinimum: 0, maximum: 5.0}`},
		"exclusive bound":         {`{exclusiveMaximum: 5}`, `{maximum: 5}`},
		"lengths":                 {`{minLength: 2, maxLength: 5}`, `{minLength: 1, maxLength: 6}`},
		"counts":                  {`{minItems: 2, maxProperties: 5}`, `{maxProperties: 6}`},
		"items":                   {`{items: {type: integer}}`, `{items: {type: number}}`},
		"notes":                   {`{title: a, pattern: a}`, `{description: b, format: date, pattern: a}`},
		"reference to the same":   {`{$ref: "#/schemas/A"}`, `{type: object, properties: {next: {$ref: "#/schemas/A"}, a: {type: integer}}}`},
		"other references":        {`{anyOf: [{$ref: "#/schemas/A"}, {type: string}]}`, `{anyOf: [{$ref: "#/schemas/B"}, {type: string, title: a}]}`},
		"refused before":          {`{properties: {a: false}}`, `{properties: {a: {type: string}}}`},
		"order of required":       {`{not: {required: [a, b], type: [string, array]}}`, `{not: {required: [b, a], type: [array, string]}}`},
		"anything":                {`{pattern: a}`, `true`},
		"reference beside others": {`{$ref: "#/schemas/A", minProperties: 1}`, `{$ref: "#/schemas/B", minProperties: 0}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const named = `A: {type: object, properties: {next: {$ref: "#/schemas/A"}, a: {type: integer}}},
  B: {type: object, properties: {next: {$ref: "#/schemas/B"}, a: {type: integer}}}`
			if breaks := Compare(version(t, c[0], named), version(t, c[1], named)); len(breaks) > 0 {
				t.Errorf("got breaks %v", breaks)
			}
		})
	}
}

func TestCompareNamesEachBreak(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ last, next, want string }{
		"required":          {`{properties: {a: {}}}`, `{properties: {a: {}, b: {}}, required: [a, b]}`, `/data/required has "a", "b", not required before`},
		"type":              {`{properties: {a/b: {type: [string, "null", integer]}}}`, `{properties: {a/b: {type: string}}}`, `/data/properties/a~1b/type no longer allows null, integer`},
		"whole numbers":     {`{type: number}`, `{type: integer}`, `/data/type no longer allows numbers that are no integers`},
		"type is new":       {`{}`, `{type: object}`, `/data/type no longer allows null, boolean, number, string, array`},
		"value":             {`{enum: [a, b]}`, `{enum: [a]}`, `/data/enum no longer allows "b"`},
		"values":            {`{type: string}`, `{enum: [a]}`, `/data/enum is new`},
		"const":             {`{const: 1}`, `{const: 2}`, `/data/const no longer allows 1`},
		"minimum":           {`{minimum: 1}`, `{minimum: 1.5}`, `/data/minimum is stricter: 1.5, before minimum 1`},
		"exclusive":         {`{minimum: 1}`, `{exclusiveMinimum: 1}`, `/data/exclusiveMinimum is stricter: 1, before minimum 1`},
		"maximum is new":    {`{minimum: 1}`, `{maximum: 1}`, `/data/maximum is stricter: 1, before none`},
		"length":            {`{}`, `{maxLength: 5}`, `/data/maxLength is stricter: 5, before none`},
		"items":             {`{items: {minItems: 1}}`, `{items: {minItems: 2}}`, `/data/items/minItems is stricter: 2, before 1`},
		"reference":         {`{$ref: "#/schemas/A"}`, `{$ref: "#/schemas/B"}`, `/schemas/B/type no longer allows object`},
		"pattern":           {`{pattern: a}`, `{pattern: b}`, `/data/pattern has changed; only types`},
		"under not":         {`{not: {type: string}}`, `{not: {type: [string, "null"]}}`, `/data/not has changed; only types`},
		"closed":            {`{}`, `{additionalProperties: false}`, `/data/additionalProperties has changed`},
		"gone from closed":  {`{properties: {a: {}}, additionalProperties: false}`, `{additionalProperties: false}`, `/data/properties/a is gone, and other properties are not allowed`},
		"typed before":      {`{additionalProperties: {type: string}}`, `{properties: {a: {type: integer}}, additionalProperties: {type: string}}`, `/data/properties/a/type no longer allows string`},
		"gone to typed":     {`{properties: {a: {}}, additionalProperties: {type: string}}`, `{additionalProperties: {type: string}}`, `/data/additionalProperties/type no longer allows`},
		"beside patterns":   {`{patternProperties: {a: {}}}`, `{properties: {a: {type: string}}, patternProperties: {a: {}}}`, `/data/properties/a/type no longer allows null`},
		"beside unevaluted": {`{properties: {a: {}}, unevaluatedProperties: false}`, `{unevaluatedProperties: false}`, `/data has changed, and must not beside`},
		"nothing":           {`{properties: {a: {type: string}}}`, `{properties: {a: false}}`, `/data/properties/a accepts nothing any more`},
		"reference beside":  {`{minProperties: 1}`, `{$ref: "#/schemas/A", minProperties: 1}`, `/schemas/A/type no longer allows null`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const named = `A: {type: object}, B: {type: array}`
			breaks := Compare(version(t, c.last, named), version(t, c.next, named))
			if len(breaks) == 0 || !strings.HasPrefix(breaks[0].String(), c.want) {
				t.Errorf("got breaks %v, want %s", breaks, c.want)
			}
		})
	}
}

func TestCompareLooksAtAllOfAType(t *testing.T) {
	t.Parallel()
	of := func(text string) *Type { return parse(t, "set: a", "types: {b: {"+text+"}}").Types[0] }
	for _, c := range [][3]string{
		{``, `data: {}`, `/data is new: before, all data was accepted`},
		{`data: {type: object}`, ``, ``},
		{`kind: request`, ``, `/kind has changed`},
		{`kind: request`, `kind: request, recorded: false`, `/recorded has changed`},
		{`kind: tunnel`, `kind: tunnel, kept: true`, `/kept has changed`},
		{`kind: request, response: {type: object}`, `kind: request, response: {type: array}`, `/response/type no longer allows object`},
	} {
		got := ""
		if breaks := Compare(of(c[0]), of(c[1])); len(breaks) > 0 {
			got = breaks[0].String()
		}
		if got != c[2] {
			t.Errorf("%q to %q: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

// If the comparison finds no break, data that the last version accepts passes the next one.
func TestWhatIsComparedIsAccepted(t *testing.T) {
	t.Parallel()
	for name, all := range map[string]bool{"plain keywords": false, "all keywords": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			compared, checked := 0, 0
			rapid.Check(t, func(t *rapid.T) {
				d := drawer{t, all}
				last, lastNamed := d.schema(2), d.schemas()
				if all && d.chance(2) {
					last = map[string]any{pick(d, []string{"anyOf", "oneOf", "allOf"}): []any{last, d.schema(1)}}
				}
				next, nextNamed := d.changed(last), map[string]any{"A": d.changed(lastNamed["A"]), "B": d.changed(lastNamed["B"])}
				before, err := typeOfValues(last, lastNamed)
				if err != nil {
					t.Skip("nothing to check:", err)
				}
				after, err := typeOfValues(next, nextNamed)
				if err != nil {
					t.Skip("nothing to check:", err)
				}
				if len(Compare(before, after)) > 0 {
					return
				}
				compared++
				for range 10 {
					data := []byte(d.text(d.fitting(last, lastNamed, 4)))
					if before.CheckData("", data) != nil {
						continue
					}
					checked++
					if err := after.CheckData("", data); err != nil {
						t.Fatalf("%s\nto\n%s\nis no break, and %s is refused: %v", before.Encode(), after.Encode(), data, err)
					}
				}
			})
			t.Logf("%d pairs without a break, %d data", compared, checked)
			if checked == 0 {
				t.Error("nothing was checked")
			}
		})
	}
}

// changed returns a schema with a few changes. No data has the properties that are new.
func (d drawer) changed(v any) any {
	schema, ok := v.(map[string]any)
	if !ok || d.chance(20) {
		return v
	}
	schema = maps.Clone(schema)
	for _, word := range slices.Sorted(maps.Keys(schema)) {
		switch value := schema[word].(type) {
		case json.Number:
			if d.chance(4) && strings.Contains(word, "imum") {
				schema[word] = json.Number(pick(d, someNumbers))
			} else if d.chance(4) && word != "multipleOf" {
				schema[word] = json.Number(fmt.Sprint(d.count(3)))
			}
		case []any:
			list := slices.Clone(value)
			for i, item := range list {
				if keywords[word].holds == listOfSchemas {
					list[i] = d.changed(item)
				}
			}
			if schema[word] = list; len(list) > 1 && d.chance(3) {
				schema[word] = list[1:]
			}
		case map[string]any:
			schema[word] = d.changedWithin(word, value)
		}
		if d.chance(8) {
			delete(schema, word)
		}
	}
	if d.chance(4) {
		schema["type"] = []any{"null", "number", "object", "string"}[d.count(2):]
	}
	if d.chance(8) {
		schema["additionalProperties"] = true
	}
	if d.all && d.chance(4) {
		return map[string]any{pick(d, []string{"anyOf", "anyOf", "oneOf", "allOf"}): []any{schema, d.object(0)}}
	}
	return schema
}

func (d drawer) changedWithin(word string, value map[string]any) any {
	switch keywords[word].holds {
	case oneSchema:
		return d.changed(value)
	case namedSchemas:
		named := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if !d.chance(6) {
				named[name] = d.changed(value[name])
			}
		}
		if word == "properties" && d.chance(2) {
			named["new"] = d.object(0)
		}
		return named
	}
	return value
}
