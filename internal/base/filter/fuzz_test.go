package filter

import (
	"bytes"
	"encoding/json"
	"math/big"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

func FuzzParseWhere(f *testing.F) {
	f.Add(`not (data.items[*]["n"] in (1, 'a\'', null) or time < "1d") and exists ext.a`)
	f.Add(`data.total >= -.5e+3 or stream contains "`)
	h := headerOf(f, event.Event{Data: []byte(order)})
	f.Fuzz(func(t *testing.T, text string) {
		w, err := ParseWhere(text, testNow)
		if code := event.CodeOf(err); err != nil && code != event.CodeInvalid && code != event.CodeTooLarge {
			t.Fatal(err)
		}
		opposite, _ := ParseWhere("not ("+text+")", testNow) // it may be too long or too deep
		if w != nil && opposite != nil && w.Matches(h, "s", testNow.UnixNano(), new(Cache)) == opposite.Matches(h, "s", testNow.UnixNano(), new(Cache)) {
			t.Errorf("%s and its opposite agree", text)
		}
	})
}

func decode(t *testing.T, data []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		t.Fatalf("%s: %v", data, err)
	}
	return v
}

// walk is find for decoded JSON.
func walk(v any, steps []step) (found []any) {
	if len(steps) == 0 {
		return []any{v}
	}
	object, _ := v.(map[string]any)
	if member, ok := object[steps[0].name]; ok && steps[0].kind == toMember {
		return walk(member, steps[1:])
	}
	array, _ := v.([]any)
	for i, element := range array {
		if steps[0].kind == toAllElements || steps[0].kind == toElement && steps[0].index == i {
			found = append(found, walk(element, steps[1:])...)
		}
	}
	return found
}

func checkAgainstEncodingJSON(t *testing.T, path string, data []byte) {
	p, err := ParsePath(path)
	if err != nil {
		t.Skip("nothing to check: the input is no path")
	}
	var got, want []any
	for _, text := range p.Values(data) {
		if v := valueOf(text); v.kind == kindText {
			got = append(got, string(v.text))
		} else {
			got = append(got, decode(t, text))
		}
	}
	if json.Valid(data) && utf8.Valid(data) {
		want = walk(decode(t, data), p.steps)
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%s in %q: got %v, want %v", path, data, got, want)
	}
}

func FuzzPath(f *testing.F) {
	f.Add("data.items[*].sku", []byte(order))
	f.Add("data[*][1]", []byte(`[[0,"\ud83d\u0041\ude00\\u\n"], [false, -0.1E+2 ] ,{}]`))
	f.Add(`data[""]`, []byte(`{"":1}`))
	f.Fuzz(checkAgainstEncodingJSON)
}

func TestDamagedDataIsReadAsEncodingJSONReadsIt(t *testing.T) {
	t.Parallel()
	paths := []string{"data.items[*].n", "data.größe", "data.twice.a"}
	for i := range len(order) {
		checkAgainstEncodingJSON(t, "data.customer", []byte(order[:i]))
		for j, c := range []byte("\"\\{}[],: 0-.eu\x00\xff") {
			damaged := []byte(order)
			damaged[i] = c
			checkAgainstEncodingJSON(t, paths[(i+j)%len(paths)], damaged)
		}
	}
	for _, depth := range []int{maxNesting - 1, maxNesting} {
		checkAgainstEncodingJSON(t, "data[0]", []byte("[1,"+strings.Repeat("[", depth)+strings.Repeat("]", depth+1)))
	}
}

var decimal = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$`)

var longExponent = regexp.MustCompile(`[eE].{5}`)

func checkAgainstMathBig(t *testing.T, a, b string) {
	exact := func(text string) *big.Rat {
		if !decimal.MatchString(text) || longExponent.MatchString(text) {
			t.Skip("nothing to check: the input is no number that math/big can expand")
		}
		r, _ := new(big.Rat).SetString(text)
		return r
	}
	want := exact(a).Cmp(exact(b))
	if got := compare(numberOf([]byte(a)), numberOf([]byte(b))); got != want {
		t.Errorf("%s against %s: got %d, want %d", a, b, got, want)
	}
	x, y := CanonicalNumber([]byte(a)), CanonicalNumber([]byte(b))
	if exact(x).Cmp(exact(a)) != 0 || (x == y) != (want == 0) {
		t.Errorf("%s and %s are written as %s and %s", a, b, x, y)
	}
}

func FuzzNumbers(f *testing.F) {
	f.Add("-70.50", "-.705E+2")
	f.Fuzz(checkAgainstMathBig)
}

func TestNumbersAreExact(t *testing.T) {
	t.Parallel()
	numbers := strings.Fields(`0 -0.0e5 1 1. 10 1e1 100e-2 0.1 .10 0.01 1.01 10.1 101e-1 10.01 -1 -10.1 -9 1e400 1e-400 12e30
		9007199254740992 9007199254740993 0.30000000000000001 0.3`)
	for _, a := range numbers {
		for _, b := range numbers {
			checkAgainstMathBig(t, a, b)
		}
	}
}
