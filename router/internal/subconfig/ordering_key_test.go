package subconfig

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/pointer"
)

func TestKeysOfEvents(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"/a": `1`, "/b/c": `x`, "/b/d/1": `[2]`, "/a~1b": `slash`, "/t~0": `tilde`, "/none": "", "/b/d/7": "", "/b/c/x": "", "/b/d/x": "", "/": "", "/n": "null",
	} {
		k := ParseOrderKey(text)
		data := []byte(` {"a": 1, "b": {"c":"x", "d":[1, [2]]}, "a/b":"slash", "t~":"tilde", "n":null, "a" : 1} `)
		if got := string(pointer.At(data, k.pointer)); got != want {
			t.Errorf("%s is %q, want %q", text, got, want)
		}
	}
	// docs/reference/delivery/subscriptions.md says which keys are the same.
	key := func(value string) string {
		return string(pointer.At([]byte(`{"k":`+value+`}`), ParseOrderKey("/k").pointer))
	}
	for _, same := range [][2]string{{`"A"`, `"\u0041"`}, {`1`, `"1"`}, {` true `, `true`}, {`""`, `"",`}} {
		if a, b := key(same[0]), key(same[1]); a != b {
			t.Errorf("%s is %q, %s is %q", same[0], a, same[1], b)
		}
	}
	for _, other := range [][2]string{{`1`, `1.0`}, {`1`, `1e0`}, {`{"a":1}`, `{"a": 1}`}, {`"a"`, `"A"`}} {
		if a, b := key(other[0]), key(other[1]); a == b {
			t.Errorf("%s and %s are both %q", other[0], other[1], a)
		}
	}
	if got := pointer.At([]byte(strings.Repeat(`{"a":`, 10)), ParseOrderKey("/a/a").pointer); got != nil {
		t.Errorf("half a document has %q", got)
	}
}
