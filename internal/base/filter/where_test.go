package filter

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/jsonwalk"
)

var testNow = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

const order = `{"customer":"c-17","total":70.50,"big":9007199254740993,"huge":1e999999999,"note":null,"paid":true,"odd name":1,
	"gr\u00f6ße":"\ud83d\ude00","twice":{"a":1},"twice":{"b":2},"items":[{"sku":"a","n":1},{"sku":"b","n":5}],"none":[]}`

func headerOf(t testing.TB, e event.Event) *event.Header {
	t.Helper()
	e.ID, e.Source, e.Type = "7", "/shop", "order.placed"
	h, err := event.ScanHeader(event.AppendEvent(nil, &e))
	if err != nil {
		t.Fatal(err)
	}
	return &h
}

func mustParse(t testing.TB, text string) *Where {
	t.Helper()
	w, err := ParseWhere(text, testNow)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return w
}

func TestWhereSelects(t *testing.T) {
	t.Parallel()
	h := headerOf(t, event.Event{Time: testNow.Add(-time.Hour), Data: []byte(order), Extensions: map[string]event.Value{"stream": event.String("x")}})
	var shared Cache
	for want, filters := range map[bool][]string{
		true: {
			``, `data.customer = "c-17"`, `data['customer'] in (17, "z", "c-17", null)`, `data.customer prefix "c-"`, `data.customer contains "-1"`,
			`data.total = 70.5`, `data.total = +.705e2`, `data.total > 9 and data.total <= 070.500`, `data.big > 9007199254740992`,
			`data.huge = 10e999999998`, `data.note = null`, `exists data.note`, `exists data`, `exists data.none`, `data.paid = true`,
			`data["odd name"] = 1`, `data.größe = "😀"`, `data.twice.b = 2`, `data.items[1].sku = "b"`,
			`data.items[*].sku = "a" and data.items[*].n = 5`, `data.missing != 1`, `data.paid = true or id = "8" and id = "9"`,
			`id = "7" and source = "/shop" and type prefix "order."`, `stream = "order/7" and ext.stream = "x"`, "not\nexists subject",
			`time >= "2026-03-01" and time < "9999-01-01"`, `time = "2026-03-02T00:00:00+01:00"`, `time > "1d"`, `exists time`,
		},
		false: {
			`data.big = 9007199254740992`, `data.total = "70.50"`, `data.total < "z"`, `data.customer > 1`, `data.total contains "7"`,
			`data.missing = null`, `data.missing < 1`, `data.missing >= 1`, `data.paid = false`, `exists data.twice.a`, `exists data.none[*]`,
			`data.items.sku = "a"`, `data.items[0].sku = "b"`, `exists data.items[2]`, `exists data.twice[*]`, `data.items[*].sku != "a"`,
			`subject = ""`, `exists ext.other`, `time > "30m"`, `(data.paid = true or id = "8") and id = "9"`,
		},
	} {
		for _, text := range filters {
			w := mustParse(t, text)
			if w.Matches(h, "order/7", testNow.UnixNano(), new(Cache)) != want || w.Matches(h, "order/7", testNow.UnixNano(), &shared) != want {
				t.Errorf("%s: want %v", text, want)
			}
		}
	}
	for _, e := range []event.Event{
		{}, {Data: []byte(order[:len(order)-1])}, {Data: []byte(order + "x")}, {Data: []byte(order), DataContentType: "text/plain"},
		{Data: []byte(strings.Repeat("[", 1<<20))},
	} {
		shared.Reset()
		if mustParse(t, `exists data or exists data.customer or time < "1s"`).Matches(headerOf(t, e), "s", testNow.UnixNano(), &shared) {
			t.Errorf("%q with %.300s has fields", e.DataContentType, e.Data)
		}
	}
}

func TestMistakesGetAPlaceAndAHint(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text   string
		column int
		hint   string
	}{
		{`id = "é" and total > 1`, 14, "write data.total"},
		{`items[*].sku == 1`, 15, "write = for equal"},
		{`exists customer.name`, 8, "write data.customer.name"},
		{`type.x = "a"`, 1, "has no field"},
		{`exists(data.a)`, 7, "a field is expected"},
		{`data.a = paid`, 10, "quotation marks"},
		{`data.a = 0x10`, 10, "not a number"},
		{`data.a = 1 AND data.b = 2`, 12, "write and in lower case"},
		{`NOT data.a = 1`, 1, "write not in lower case"},
		{`data.a = 1 && data.b = 2`, 12, "write and"},
		{`data.a is null`, 8, "write exists"},
		{`data.a not in (1)`, 8, "before the field"},
		{`data.a like "x%"`, 8, "prefix"},
		{`data.a in [1]`, 11, "in (1, 2)"},
		{`data.a contains 1`, 17, "[*] = 1"},
		{`data.a < null`, 10, "write = or !="},
		{`data.a.0 = 1`, 8, "write [0]"},
		{`data.a[-1] = 1`, 8, "[*] for any element"},
		{`data.order-id = 1`, 6, `["odd name"]`},
		{`data.a = 1e99999999999999999999`, 10, "too large"},
		{`id = 7`, 6, `write "7" in quotation marks`},
		{`subject = null`, 11, "not exists subject"},
		{`ext.Region = "a"`, 1, "lower-case"},
		{`ext.edriposition = "1"`, 1, "not an extension"},
		{`time > 2026-03-01`, 8, "quotation marks"},
		{`time prefix "2026-03-01"`, 13, "write a range"},
		{`time > "1d"`, 8, "relative time"},
		{`data[1]=1 or data[2]=1 or data[3]=1 or data[4]=1 or data[5]=1 or data[6]=1 or data[7]=1 or data.a=1 or data["a"]=1 or data.b=1`, 119, "8 different paths"},
	} {
		_, err := ParseWhere(c.text, time.Time{})
		got := fmt.Sprint(err)
		if event.CodeOf(err) != event.CodeInvalid || !strings.Contains(got, fmt.Sprintf("where, column %d: ", c.column)) || !strings.Contains(got, c.hint) {
			t.Errorf("%s: got %v, want column %d and %q", c.text, err, c.column, c.hint)
		}
	}
	for text, want := range map[string]event.Code{" ": event.CodeInvalid, "exists id" + strings.Repeat(" ", MaxBytes): event.CodeTooLarge} {
		if _, err := ParseWhere(text, testNow); event.CodeOf(err) != want {
			t.Errorf("%.20q: got %v, want %s", text, err, want)
		}
	}
}

func TestAPathIsFoundOnceForAllFilters(t *testing.T) {
	t.Parallel()
	const paths, size = 2 * few, 100_000
	h := headerOf(t, event.Event{Data: fmt.Appendf(nil, `[%q]`, strings.Repeat("x", size))})
	var cache Cache
	for i := range 100 {
		mustParse(t, fmt.Sprintf(`data[%d] = %d or data[%[1]d] < 0`, i%paths, i)).Matches(h, "s", testNow.UnixNano(), &cache)
	}
	if got := cache.Work() / size; got != paths {
		t.Errorf("got %d passes over the data, want %d", got, paths)
	}
}

func TestSortedElementsGiveTheSameAnswers(t *testing.T) {
	t.Parallel()
	h := headerOf(t, event.Event{Data: []byte(`[5, "b", 1, 5.0, 5, null, "ba", {}, 7, -2, "d", true, "b", [], 3]`)})
	var sorted Cache
	for range 2 {
		for _, op := range []string{"=", "<", "<=", ">", ">=", "prefix", "contains"} {
			for v := range strings.FieldsSeq(`-3 -2 0 5 7 8 "" "a" "b" "bb" "d" "e" true false null`) {
				w, err := ParseWhere("data[*] "+op+" "+v, testNow)
				if err == nil && w.Matches(h, "s", testNow.UnixNano(), &sorted) != w.Matches(h, "s", testNow.UnixNano(), new(Cache)) {
					t.Errorf("%s %s: the answers differ", op, v)
				}
			}
		}
	}
	if got := len(sorted.fields[0].candidates(value{})); got > 3 {
		t.Errorf("a comparison still looks at %d elements", got)
	}
}

func BenchmarkMatches(b *testing.B) {
	h, w := headerOf(b, event.Event{Data: []byte(order)}), mustParse(b, `data.customer = "c-18"`)
	var cache Cache
	b.SetBytes(int64(len(order)))
	b.ReportAllocs()
	for b.Loop() {
		cache.Reset()
		w.Matches(h, "s", testNow.UnixNano(), &cache)
	}
}

// BenchmarkFind shows why the package has a scanner of its own.
func BenchmarkFind(b *testing.B) {
	data := []byte(order)
	b.Run("scanner", func(b *testing.B) {
		path := Member("customer")
		for b.Loop() {
			path.Values(data)
		}
	})
	b.Run("tokens of the standard library", func(b *testing.B) {
		for b.Loop() {
			jsonwalk.Depth(data)
		}
	})
}
