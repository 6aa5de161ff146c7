package check

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// soon is far more than any check or compilation may take, also on a busy machine with the race
// detector. Without the bounds the tests below take years.
const soon = time.Minute

func within(t *testing.T, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if took := time.Since(start); took > soon {
		t.Errorf("it took %v", took)
	}
}

// nest returns a value within n levels.
func nest(before, value, after string, n int) []byte {
	return []byte(strings.Repeat(before, n) + value + strings.Repeat(after, n))
}

func TestChecksThatDoubleWithEachLevelEnd(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const again = `{"properties":{"a":{"$ref":"#/schemas/X"}}}`
	for name, c := range map[string]struct{ schema, named string }{
		"anyOf":                {`{"$ref":"#/schemas/X"}`, `{"anyOf":[` + again + `,` + again + `],"type":"object"}`},
		"reference beside":     {`{"$ref":"#/schemas/X"}`, `{"$ref":"#/schemas/Y","properties":{"a":{"$ref":"#/schemas/X"}}}`},
		"dependentSchemas":     {`{"not":{"$ref":"#/schemas/X"}}`, `{"type":"object","dependentSchemas":{"a":` + again + `,"b":` + again + `}}`},
		"if":                   {`{"if":{"$ref":"#/schemas/X"}}`, `{"type":"object","dependentSchemas":{"a":` + again + `,"b":` + again + `}}`},
		"unevaluated, too":     {`{"$ref":"#/schemas/X","unevaluatedProperties":false}`, `{"anyOf":[` + again + `,` + again + `],"type":"object"}`},
		"oneOf of the same":    {`{"$ref":"#/schemas/X"}`, `{"type":"object","oneOf":[` + again + `,` + again + `,` + again + `]}`},
		"then after an if":     {`{"$ref":"#/schemas/X"}`, `{"type":"object","if":` + again + `,"then":` + again + `,"else":` + again + `}`},
		"propertyNames beside": {`{"$ref":"#/schemas/X"}`, `{"allOf":[` + again + `,` + again + `],"propertyNames":{"pattern":"a|b"}}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := compileText(t, c.schema, `{"X":`+c.named+`,"Y":`+again+`}`)
			within(t, func() {
				checkCode(t, p.check("", nest(`{"b":0,"a":`, "1", "}", 60)), event.CodeTooLarge)
			})
		})
	}
}

func TestDeepDataIsRefused(t *testing.T) {
	t.Parallel()
	for _, schema := range []string{`true`, `{"uniqueItems":true}`, `{"type":"object"}`} {
		p := compileText(t, schema, "")
		for _, text := range [][]byte{nest("[", "", "]", 10_000), nest(`{"a":`, "1", "}", 10_000), nest("[", "", "", 1<<20)} {
			within(t, func() { checkCode(t, p.check("", text), event.CodeTooLarge) })
		}
	}
	if err := compileText(t, `true`, "").check("", nest("[", "1", "]", maxDataLevels)); err != nil {
		t.Error(err)
	}
}

func TestLargeDataIsChecked(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	order := `{"id":"order-1","price":12.5,"paid":true},`
	p := compileText(t, `{"items":{"properties":{"id":{"pattern":"^order-[0-9]+$"},"price":{"minimum":0},"paid":{"type":"boolean"}}}}`, "")
	text := "[" + strings.Repeat(order, event.MaxDataBytes/len(order)-1) + "{}]"
	if err := p.check("", []byte(text)); err != nil {
		t.Error(err)
	}
	// Each item is wrong, and the error stays small.
	text = "[" + strings.Repeat(`{"paid":1},`, 90_000) + "{}]"
	checkCode(t, p.check("", []byte(text)), event.CodeInvalid)
}

func TestLargeSchemasAreRefused(t *testing.T) {
	t.Parallel()
	properties := func(n int, schema string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `,"property-%d":%s`, i, strings.ReplaceAll(schema, "#", fmt.Sprint(i)))
		}
		return `{"properties":{` + b.String()[1:] + `}}`
	}
	for name, schema := range map[string]string{
		"10,000 properties":      properties(10_000, "{}"),
		"deep":                   string(nest(`{"items":`, "{}", "}", 100)),
		"long pattern":           `{"pattern":"` + strings.Repeat("a", 1<<17) + `"}`,
		"pattern of repetitions": `{"pattern":"(((abcde){10}){10}(fghij){9}){10}"}`,
		"pattern beyond RE2":     `{"pattern":"((a{100}){100}){100}"}`,
		"many patterns":          properties(100, `{"pattern":"(abc){500}#"}`),
		"pattern of names":       `{"patternProperties":{"(abc){1000}":true}}`,
		"many references":        `{"allOf":[` + strings.Repeat(`{"$ref":"#/schemas/X"},`, 2000) + `true]}`,
		"number":                 `{"minimum":1e1000000000}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			within(t, func() {
				if _, err := tryCompile(schema, `{"X":{}}`); err == nil {
					t.Error("it is compiled")
				} else if len(err.Error()) > 1000 {
					t.Errorf("the error has %d bytes", len(err.Error()))
				}
			})
		})
	}
	within(t, func() { compileText(t, properties(maxSchemas-1, `{"pattern":"a"}`), "") })
}

func TestTypesThatShareLargeSchemasAreRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var b strings.Builder
	b.WriteString("set: a\ntypes:\n")
	for i := range MaxTypes {
		fmt.Fprintf(&b, "  t%d: {data: {$ref: '#/schemas/A'}}\n", i)
	}
	b.WriteString("schemas:\n  A:\n    pattern: a\n    properties:\n")
	for i := range maxSchemas - 2 {
		fmt.Fprintf(&b, "      p%d: {type: string}\n", i)
	}
	within(t, func() {
		_, err := Parse("types.yaml", []byte(b.String()))
		checkCode(t, err, event.CodeInvalid)
		if !strings.Contains(errorText(err), "refers to too many schemas") {
			t.Errorf("got error %v", err)
		}
	})
}

func TestSchemasThatHandAValueOnTooOftenAreRefused(t *testing.T) {
	t.Parallel()
	chain := func(n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `"X%d":{"$ref":"#/schemas/X%d"},`, i, i+1)
		}
		return fmt.Sprintf(`{%s"X%d":{}}`, b.String(), n)
	}
	if _, err := tryCompile(`{"$ref":"#/schemas/X0"}`, chain(maxInPlace)); err == nil {
		t.Error("a long chain is compiled")
	}
	compileText(t, `{"$ref":"#/schemas/X0"}`, chain(maxInPlace-1))
}

func TestLargePatternsOverLongTextsEnd(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	p := compileText(t, `{"pattern":"(a|b){1,100}(a|b){1,100}(a|b){1,100}c"}`, "")
	within(t, func() {
		checkCode(t, p.check("", []byte(`"`+strings.Repeat("ab", 1<<18)+`"`)), event.CodeTooLarge)
	})
	// An ordinary one takes all the text that an event may have.
	p = compileText(t, `{"pattern":"^[A-Za-z0-9+/]*=*$"}`, "")
	if err := p.check("", []byte(`"`+strings.Repeat("ab", 1<<19-1)+`"`)); err != nil {
		t.Error(err)
	}
}

func TestManyChecksRunAtATime(t *testing.T) {
	t.Parallel()
	p := compileText(t, `{"items":{"multipleOf":2}}`, "")
	done := make(chan error)
	for i := range 20 {
		go func() {
			var err error
			for range 50 {
				if got := p.check("", fmt.Appendf(nil, "[2,%d]", i)); (got == nil) != (i%2 == 0) {
					err = fmt.Errorf("[2,%d]: got error %v", i, got)
				}
			}
			done <- err
		}()
	}
	for range 20 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

// With a comparison for each value of the enum, the scanner would take minutes and the library too many steps.
func TestLongEnumsAreSearchedInConstantTime(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var b strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&b, "%de-1,", i)
	}
	values := b.String() + "1e30"
	data := "[" + strings.Repeat("1999.90,", 20_000)
	for _, schema := range []string{
		`{"items":{"enum":[` + values + `]}}`,
		`{"items":{"anyOf":[{"enum":[` + values + `]},{"type":"null"}]}}`,
		`{"items":{"enum":[[1],` + values + `]}}`,
	} {
		p := compileText(t, schema, "")
		within(t, func() {
			if err := p.check("", []byte(data+"10e29]")); err != nil {
				t.Error(err)
			}
			checkCode(t, p.check("", []byte(data+"1999.91]")), event.CodeInvalid)
		})
	}
}

// Each definition refers to the next one twice, so there are 2^n ways to the last.
func TestReferencesThatDoubleEnd(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	doubling := func(form, last string) string {
		var b strings.Builder
		for i := range 30 {
			ref := fmt.Sprintf(`{"$ref":"#/$defs/%d"}`, i+1)
			fmt.Fprintf(&b, `"%d":`+form+`,`, i, ref, ref)
		}
		return `{"$ref":"#/$defs/0","$defs":{` + b.String() + `"30":` + last + `}}`
	}
	for form, want := range map[string]event.Code{
		`{"allOf":[%s,%s]}`:              event.CodeTooLarge,
		`{"anyOf":[%s,%s]}`:              event.CodeTooLarge,
		`{"properties":{"a":%s,"b":%s}}`: "",
	} {
		within(t, func() {
			last, next := version(t, doubling(form, `{"type":"string"}`), ""), version(t, doubling(form, `{"type":"string","minLength":1}`), "")
			if got := event.CodeOf(last.CheckData("", []byte(`{"a":{}}`))); got != want {
				t.Errorf("%s: got code %q, want %q", form, got, want)
			}
			if len(Compare(last, next)) == 0 {
				t.Errorf("%s: a narrower schema is no break", form)
			}
			if size := len(last.Bundle()); size > 10_000 {
				t.Errorf("%s: the bundle has %d bytes", form, size)
			}
		})
	}
}

// Circles of 400 and 401 schemas meet in 160,400 pairs, each within the one before.
func TestComparisonOfLongCirclesEnds(t *testing.T) {
	t.Parallel()
	circle := func(n int) *Type {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `X%d: {type: array, items: {$ref: "#/schemas/X%d"}},`, i, (i+1)%n)
		}
		return version(t, `{$ref: "#/schemas/X0"}`, b.String())
	}
	within(t, func() {
		if got := fmt.Sprint(Compare(circle(400), circle(401))); got != "[/data is too much to compare]" {
			t.Errorf("got breaks %s", got)
		}
	})
}
