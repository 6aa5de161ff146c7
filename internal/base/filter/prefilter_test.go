package filter

import (
	"testing"

	"github.com/edri-io/edri/event"
)

func TestOnlyAnEventThatCannotMatchIsExcluded(t *testing.T) {
	t.Parallel()
	for where, excludes := range map[string]bool{
		`data.a = "tea"`: true, `data.a prefix "te"`: true, `data.a contains "ea"`: true, `data.n > 1 and data.a = "tea"`: true,
		`data.a = "t\"a"`: true, `data.a[*] = "tea"`: true, `data.a != "tea"`: false, `not data.a = "tea"`: false,
		`data.a < "tea"`: false, `data.a in ("tea", "milk")`: false, `data.a = "tea" or data.n = 20`: false,
		`data.n = 20`: false, `data.a prefix ""`: false, `stream = "tea"`: false,
	} {
		w := mustParse(t, where)
		if w.Excludes([]byte(`{"a":"soup"}`), new(Cache)) != excludes {
			t.Errorf("%s: excludes other data: want %t", where, excludes)
		}
		for _, data := range []string{`{"a":"tea","n":2}`, `{"a":"t\u0065a","n":2}`, `{"a":"t\"a"}`, `{"a":["tea"]}`, `{"a":"milk","n":2e1}`} {
			h := headerOf(t, event.Event{Data: []byte(data)})
			if w.Excludes(h.Data, new(Cache)) && w.Matches(h, "tea", testNow.UnixNano(), new(Cache)) {
				t.Errorf("%s excludes %s, which it matches", where, data)
			}
		}
	}
}
