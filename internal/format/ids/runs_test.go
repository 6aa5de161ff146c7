package ids

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestTheRecipesOfRunsNeverChange(t *testing.T) {
	input := []byte(`{"total":7.50,"items":["l\u00e4mp",null,{"b":true,"a":1e3}]}`)
	key := RunKey(event.Epoch{1}, []byte("invoice 7"), []byte("fulfil"), input)
	digest, _ := CallDigest("child", "ship", input, "chosen")
	call := Call(key, digest, 1)
	got := strings.Join([]string{
		key.String(), RunKey(event.Epoch{2}, []byte("invoice 7"), []byte("fulfil"), input).String(),
		KeylessRun(7, 9).String(), ContinuedCause(key), CountedCause(key, 2, []byte("o/1")),
		Step("o/1", call), StartCause(call, "", 3), StartCause(call, "3", 0),
		FormatCalls([]RecordedCall{{2, call, NameSum("ship"), InputSum(call), 0}}),
	}, "\n")
	const want = `06800d3c3d7656672377a9e584162f8e
36001b3d4afe4f8ff557db8c8907bcc3
4dcf0d39e6e173ea4b9ba3e3b528ca79
94e509c3811ae029b95a8553854c63a4
a8b67a8fe25e4d6d2364ba8e4b09ac5b
o/0124d5e994a30b0b9fe8366d0a52fe63
0124d5e994a30b0b9fe8366d0a52fe63/3
0124d5e994a30b0b9fe8366d0a52fe63/id/3
2:0124d5e994a30b0b9fe8366d0a52fe63:fa30eb24:124d5e994a30b0b`
	if got != want {
		t.Errorf("the recipes give\n%s\nwant\n%s", got, want)
	}
}

// equalValues has one group of texts for each value.
var equalValues = [][]string{
	{`{"a":1,"b":{"c":[],"d":2}}`, ` { "b" : {"d":2,"c":[ ]}, "\u0061":1.0 }`},
	{`"ä/😀\n"`, `"\u00E4\/\ud83d\ude00\u000a"`},
	{`10`, `10.00`}, {`1`}, {`"1"`}, {`1.5e10`}, {`1.5e1`}, {`9007199254740993`}, {`9007199254740992`},
	{`[1,2]`}, {`[2,1]`}, {`[12]`}, {`[[1],2]`}, {`[[1,2]]`}, {`["a","b"]`}, {`["ab"]`}, {`{}`}, {`[]`}, {`null`}, {``},
	{`{"a":1,"a":2}`}, {`{"a":2,"a":1}`}, {`"\ud83d"`}, {`"\ud83e"`}, {`"\ufffd"`}, {`{"a"`}, {`"\`}, {`[1,`}, {`1 2`},
	{strings.Repeat("[", 5000)},
}

func TestOnlyEqualValuesHaveOneCanonicalForm(t *testing.T) {
	seen := map[string]string{}
	for _, texts := range equalValues {
		form := string(Canonical([]byte(texts[0])))
		if other, ok := seen[form]; ok {
			t.Errorf("%s and %s have one form", texts[0], other)
		}
		seen[form] = texts[0]
		for _, text := range texts[1:] {
			if string(Canonical([]byte(text))) != form {
				t.Errorf("%s and %s have two forms", text, texts[0])
			}
		}
	}
}

func FuzzCanonical(f *testing.F) {
	for _, texts := range equalValues {
		f.Add([]byte(texts[0]), []byte(texts[len(texts)-1]))
	}
	f.Fuzz(func(t *testing.T, a, b []byte) {
		var x, y any
		if bytes.Equal(Canonical(a), Canonical(b)) && json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && !reflect.DeepEqual(x, y) {
			t.Errorf("%s and %s have one form", a, b)
		}
	})
}

func TestTheLongestListOfCallsIsReadAgain(t *testing.T) {
	calls := slices.Repeat([]RecordedCall{{Seq: 1<<64 - 1, Hash: Hash{1}, Name: 1<<32 - 1, Input: 1<<64 - 1, Value: 1<<32 - 1}}, MaxRecordedCalls)
	text := FormatCalls(calls)
	e := event.Event{Extensions: map[string]event.Value{CallsAttribute: event.String(text)}}
	if got := slices.Collect(CallsOf(&e)); !ValidCalls(text) || !slices.Equal(got, calls) {
		t.Errorf("valid: %v; read %d calls", ValidCalls(text), len(got))
	}
	for _, wrong := range []string{"", "1", "1:ab:1", text[:62] + "\n", text + " " + text[:62]} {
		if ValidCalls(wrong) {
			t.Errorf("%.70q is valid", wrong)
		}
	}
}
