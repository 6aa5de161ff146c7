package check

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"pgregory.net/rapid"

	"github.com/edri-io/edri/event"
)

// reference is the library without anything of this package around it.
type reference struct{ schema *jsonschema.Schema }

func newReference(t rapid.TB, schema any, schemas map[string]any) reference {
	t.Helper()
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	if err := c.AddResource("urn:test", map[string]any{"subject": schema, "schemas": schemas}); err != nil {
		t.Fatal(err)
	}
	// The document is no schema, and has ones at its members.
	compiled, err := c.Compile("urn:test#/subject")
	if err != nil {
		t.Fatal(err)
	}
	return reference{compiled}
}

func (r reference) accepts(data []byte) bool {
	v, ok := decodeStrictly(data)
	return ok && r.schema.Validate(v) == nil
}

// compareChecks fails the test unless the part takes the data exactly if the library does.
func compareChecks(t rapid.TB, p *part, r reference, data []byte) {
	t.Helper()
	err := p.check("", data)
	if code := event.CodeOf(err); code != "" && code != event.CodeInvalid {
		return // one of our own bounds
	}
	if want := r.accepts(data); want != (err == nil) {
		t.Fatalf("data %q: got error %v, the library accepts it: %v", data, err, want)
	}
}

func TestChecksAgreeWithTheLibrary(t *testing.T) {
	t.Parallel()
	for name, all := range map[string]bool{"plain keywords": false, "all keywords": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			accepted, scanned := 0, 0
			rapid.Check(t, func(t *rapid.T) {
				d := drawer{t, all}
				schema, schemas := d.schema(2), d.schemas()
				p, err := compileValues(schema, schemas)
				if err != nil {
					t.Skip("nothing to check:", err) // a circle
				}
				r := newReference(t, schema, schemas)
				for range 5 {
					data := []byte(d.text(d.fitting(schema, schemas, 4)))
					compareChecks(t, p, r, data)
					if p.check("", data) == nil {
						accepted++
					}
				}
				if p.rule != nil {
					scanned++
					compareFailures(t, p, []byte(d.text(d.fitting(schema, schemas, 4))))
				}
			})
			t.Logf("accepted %d data, scanned for %d schemas", accepted, scanned)
			if accepted == 0 || scanned == 0 {
				t.Error("nothing was tested")
			}
		})
	}
}

// compareFailures fails the test unless scanner and library name the same places and reasons.
func compareFailures(t rapid.TB, p *part, data []byte) {
	t.Helper()
	l, err := newLibrary(p)
	if err != nil {
		t.Fatal(err)
	}
	var got, want *Error
	if !errors.As(p.check("", data), &got) || !errors.As(l.check(data), &want) || want.More {
		return
	}
	byPlace := func(a, b Failure) int { return strings.Compare(a.Pointer+a.Reason, b.Pointer+b.Reason) }
	slices.SortFunc(got.Failures, byPlace)
	slices.SortFunc(want.Failures, byPlace)
	if !slices.Equal(got.Failures, want.Failures) {
		t.Fatalf("data %s: the scanner says %v, the library %v", data, got, want)
	}
}

// fuzzSchemas are schemas of the scanner alone, and the last one of the library.
var fuzzSchemas = []string{
	`true`,
	`{"type":"integer","minimum":-1,"exclusiveMaximum":1e2}`,
	`{"type":["number","null"],"maximum":0.25}`,
	`{"minLength":2,"maxLength":2}`,
	`{"required":["b"],"additionalProperties":{"type":"integer"}}`,
	`{"minLength":1,"maxLength":2,"enum":["a","ä","\u0001",1,null,true]}`,
	`{"type":"object","required":["a"],"properties":{"a":{"const":"b"},"ä":{"$ref":"#/schemas/X"}},"additionalProperties":false}`,
	`{"items":{"type":"object","maxProperties":1,"additionalProperties":{"type":"boolean"}},"maxItems":3}`,
	`{"$ref":"#/schemas/X"}`,
	`{"uniqueItems":true,"required":["a"],"minProperties":2,"contains":{"multipleOf":0.5}}`,
}

const fuzzNamed = `{"X":{"type":["object","string"],"properties":{"next":{"$ref":"#/schemas/X"}},"required":["a b"]}}`

func FuzzCheck(f *testing.F) {
	for i := range fuzzSchemas {
		for _, text := range append(slices.Clone(jsonSeeds), order, `{"a":"b","ä":{"a b":1}}`, `{"next":{"next":"","a b":1},"a b":2}`, `[{"a":true},{"b":0}]`, `[1,1.0]`,
			`"ä"`, `"ää"`, `"\u00e4ä"`, `"😀\ud83d\ude00"`, `"äää"`, `{"b":"c"}`, `{"b":1}`) {
			f.Add(i, []byte(text))
		}
	}
	parts, references := make([]*part, len(fuzzSchemas)), make([]reference, len(fuzzSchemas))
	named, err := decode([]byte(fuzzNamed), maxFileLevels)
	if err != nil {
		f.Fatal(err)
	}
	for i, text := range fuzzSchemas {
		schema, err := decode([]byte(text), maxFileLevels)
		if err != nil {
			f.Fatal(err)
		}
		parts[i] = compileText(f, text, fuzzNamed)
		references[i] = newReference(f, schema, named.(map[string]any))
	}
	f.Fuzz(func(t *testing.T, i int, data []byte) {
		if i >= 0 && i < len(parts) {
			compareChecks(t, parts[i], references[i], data)
		}
	})
}
