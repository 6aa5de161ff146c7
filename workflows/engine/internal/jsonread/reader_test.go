package jsonread

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// jsonTexts are texts that readers of JSON read differently, and texts that are not JSON.
var jsonTexts = []string{
	`{"a":1,"b":[true,false,null,{}],"c":{"d":"e"}}`, ` { "a" : "b" } `, "\t[\r\n]\n", `{"a":1,"a":2}`, `{"a":{"b":1},"a":3}`, `{"a":3,"a":{"b":1}}`,
	`{"A":1,"a":2}`, `{"a":"\ud800"}`, `{"\ud800":1}`, `{"a":"\ud83d\ude00"}`, `{"a":"\ud800\u0041"}`, `{"a":"\ud8000udc00"}`, `{"a":"\ude00\ud83d"}`, `{"a":"\uD83D\uDE00x"}`,
	"{\"a\":\"\xff\"}", "{\"\xff\xfe\":\"\xed\xa0\x80\"}", `{"a":"\"\\\/\b\f\n\r\t\u0000\u00e9"}`, `{"a":"\x"}`, `{"a":"\u12"}`, `{"a":"\u12g4"}`,
	"{\"a\":\"\x01\"}", "{\"a\":\"\x7f\"}", `{"a":-0.0}`, `{"a":1e400}`, `{"a":01}`, `{"a":1.}`, `{"a":.5}`, `{"a":-}`, `{"a":1e}`, `{"a":1e+5}`, `{"a":1E-05}`,
	`{"a":0.50}`, `{"a":+1}`, `{"a":12345678901234567890}`, `{"a":true,}`, `{,}`, `{"a"}`, `{"a":}`, `{"a":1 "b":2}`, `{a:1}`, `[1,]`, `[,1]`, `[1 2]`,
	`{"a":tru}`, `{"a":truex}`, `{"a":nul}`, `null`, `"a"`, `1`, `true`, ``, ` `, `{`, `[`, `"`, `"\`, `{}{}`, `{"a":1}x`, `[[1,[2]],3]`, `{"a":[0,1]}`, "\ufeff{}", "{\x00}",
	strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth), strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1),
	strings.Repeat(`{"a":`, maxDepth) + "1" + strings.Repeat("}", maxDepth), strings.Repeat(`{"a":`, maxDepth+1) + "1" + strings.Repeat("}", maxDepth+1),
}

// FuzzReader holds the reader to encoding/json, as of the version of Go that it took over
// from. Where a later one differs, the reader stays as it is.
func FuzzReader(f *testing.F) {
	slow.Test(f)
	for _, text := range jsonTexts {
		for _, pointer := range []string{"/a", "/a/b", "/0/1/0", "/\ufffd", "/", "/A", "/+1", "/a/00", "/-1"} {
			f.Add([]byte(text), pointer)
		}
	}
	f.Fuzz(func(t *testing.T, text []byte, pointer string) {
		r := Reader{Rest: text}
		v := r.Value()
		if got, want := r.Ended(), json.Valid(text); got != want {
			t.Fatalf("%.100q is JSON: %v, want %v", text, got, want)
		}
		if r.Ended() && !bytes.Equal(v.Raw, bytes.Trim(text, " \t\r\n")) {
			t.Errorf("%.100q has the value %.100q", text, v.Raw)
		}
		var object map[string]json.RawMessage
		want := json.Unmarshal(text, &object) == nil && object != nil
		given := map[string]Value{}
		if got := Members(text, func(name, v Value) { given[name.Text()] = v }); got != want {
			t.Errorf("%.100q is an object: %v, want %v", text, got, want)
		} else if want {
			equal(t, "members", fmt.Sprint(len(given)), fmt.Sprint(len(object)))
			for name, v := range given {
				wantMember(t, v, object[name])
			}
		}
		if strings.HasPrefix(pointer, "/") {
			got, _, ok := Pointed(text, pointer)
			if want, wantOK := pointedBefore(text, pointer); got != want || ok != wantOK {
				t.Errorf("%.100q at %q is %q, %v, want %q, %v", text, pointer, got, ok, want, wantOK)
			}
		}
	})
}

func wantMember(t *testing.T, v Value, raw json.RawMessage) {
	t.Helper()
	equal(t, "member", string(v.Raw), string(raw))
	var text string
	if v.Kind == '"' && json.Unmarshal(raw, &text) == nil {
		equal(t, "text", v.Text(), text)
	}
}

// pointedBefore is pointed as in the first version of the machine.
func pointedBefore(data []byte, pointer string) (string, bool) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var at any
	if d.Decode(&at) != nil {
		return "", false
	}
	for token := range strings.SplitSeq(pointer[1:], "/") {
		token = strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~")
		switch in := at.(type) {
		case map[string]any:
			var ok bool
			if at, ok = in[token]; !ok {
				return "", false
			}
		case []any:
			i, err := strconv.Atoi(token)
			if err != nil || i < 0 || i >= len(in) {
				return "", false
			}
			at = in[i]
		default:
			return "", false
		}
	}
	switch v := at.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is\n\t%v, want\n\t%v", what, got, want)
	}
}
