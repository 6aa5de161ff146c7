package filter

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// generator makes data and filters from a few names and values, so that they often meet.
type generator struct{ *rand.Rand }

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) scalar() string {
	return g.pick(`7`, `7.0`, `70e-1`, `8`, `-1`, `"7"`, `"7.00"`, `"10"`, `"tea"`, `"t*"`, `""`, `"n/a"`, `"1.10.0"`, `true`, `null`,
		`"2026-03-01"`, `"2026-03-01T23:30:00-02:00"`, `"a\":9"`)
}

func (g generator) value(depth int) string {
	if depth == 0 || g.IntN(3) > 0 {
		return g.pick(g.scalar(), g.scalar(), g.scalar(), `"t\u0065a"`, `"größe\n"`)
	}
	if g.IntN(2) == 0 {
		return "[" + g.object(depth-1) + " ," + g.pick(g.object(depth-1), g.scalar()) + "]"
	}
	return g.object(depth - 1)
}

func (g generator) object(depth int) string {
	var members []string
	for range g.IntN(4) {
		name := g.pick(`"a"`, `"a"`, `"b"`, `"b"`, `"ba"`, `"\u0061"`, `"x/y"`, `"x\/y"`, `"😀"`, `"\ud83d\ude00"`)
		members = append(members, name+g.pick(":", ":", " : ")+g.value(depth))
	}
	return "{" + strings.Join(members, ",") + "}"
}

// data is sometimes damaged.
func (g generator) data() []byte {
	data := []byte(g.object(2))
	if g.IntN(10) == 0 {
		data[g.IntN(len(data))] = g.pick(`"`, `\`, "}", "\x00", "\xff")[0]
	}
	return data
}

func (g generator) where(depth int) string {
	if depth > 0 && g.IntN(2) == 0 {
		return g.pick("", "", "", "not ", "unchecked") + "(" + g.where(depth-1) + g.pick(" and ", " or ") + g.where(depth-1) + ")"
	}
	field := g.pick("data.a", "data.a", "data.b.a", "data.b[*].a", "data.a[0]", `data["x/y"]`, `data["😀"]`, "data", "id")
	return g.pick(field+g.pick(" = ", " != ", " < ", " >= ", " > ")+g.scalar(), field+" in ("+g.scalar()+", "+g.scalar()+")",
		field+g.pick(` prefix "te"`, ` contains "03"`, ` > "1d"`), "exists "+field)
}

func TestAGlanceRejectsOnlyEventsThatFailWithoutADoubt(t *testing.T) {
	t.Parallel()
	g := generator{rand.New(rand.NewPCG(1, 2))}
	var tried, rejected int
	for range 2000 {
		text := g.where(2)
		w, err := ParseWhere(text, testNow)
		if err != nil {
			continue
		}
		if g.IntN(4) == 0 {
			w = w.Strict()
		}
		for range 30 {
			encoded := event.AppendEvent(nil, &event.Event{ID: g.pick("7", `a":9`), Source: "/s", Type: "t", Data: g.data()})
			tried++
			if !w.root.failsAtAGlance(encoded, evaluation{strict: w.strict}, new(Cache)) {
				continue
			}
			rejected++
			h, err := event.ScanHeader(encoded)
			if err != nil {
				t.Fatal(err)
			}
			var cache Cache
			if matches := w.Matches(&h, "s", testNow.UnixNano(), &cache); matches || cache.HasDoubts() {
				t.Fatalf("%s rejects %s, but matches is %t, and doubts are %v", text, h.Data, matches, cache.doubts)
			}
		}
	}
	if rejected < tried/10 {
		t.Errorf("a glance has rejected only %d of %d events", rejected, tried)
	}
}

func TestASearchGlancesOnlyAfterItHasSeenAllPaths(t *testing.T) {
	t.Parallel()
	w := mustParse(t, "data.a > 7")
	f := w.NewFindings()
	f.events = thoroughEvents
	if f.Skips(w, []byte(`{"a":1}`), new(Cache)) {
		t.Error("skipped the first event with the path")
	}
	f.unseen = 0
	if !f.Skips(w, []byte(`{"a":1}`), new(Cache)) || f.rough {
		t.Error("want the event skipped, and the counts still exact")
	}
}

func TestIndexFindsWhatTheStandardLibraryFinds(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(most int) []byte {
		b := make([]byte, random.IntN(most))
		for i := range b {
			b[i] = "\x00\x01a\x80\xff"[random.IntN(5)]
		}
		return b
	}
	for range 20_000 {
		b, text := draw(80), draw(5)
		if start := random.IntN(160); start < len(b) {
			text = b[start:min(len(b), start+random.IntN(40))]
		}
		if got, want := index(b, text), bytes.Index(b, text); got != want {
			t.Fatalf("%q in %q: got %d, want %d", text, b, got, want)
		}
	}
}

func TestChildrenAcceptsWhatEncodingJSONAccepts(t *testing.T) {
	t.Parallel()
	g := generator{rand.New(rand.NewPCG(1, 2))}
	for range 5000 {
		data := g.data()
		children, _, valid := Children(nil, data)
		if want := json.Valid(data) && utf8.Valid(data); valid != want {
			t.Fatalf("%q: got valid %t, want %t", data, valid, want)
		}
		if !valid {
			continue
		}
		var want map[string]json.RawMessage
		if err := json.Unmarshal(data, &want); err != nil {
			t.Fatal(err)
		}
		got := map[string]json.RawMessage{}
		for _, child := range children {
			got[string(Unquote(child.Name))] = child.Value
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: got %s, want %s", data, got, want)
		}
	}
}

func TestWithPlainStringsWritesEachStringAsTheStandardLibraryDoes(t *testing.T) {
	t.Parallel()
	g := generator{rand.New(rand.NewPCG(1, 2))}
	text := func() (quoted string) {
		for range g.IntN(4) {
			quoted += g.pick("u", "/", "ä", "\u2028", `\\`, `\"`, `\n`, `\b`, `\/`, `\u00e4`, `\u001F`, `\u000a`)
		}
		return `"` + quoted + `"`
	}
	for range 5000 {
		data := "{" + text() + ":[" + text() + "," + g.scalar() + "]}"
		want := jsontext.Value(data)
		if err := want.Format(); err != nil {
			t.Fatal(err)
		}
		if got := WithPlainStrings([]byte(data)); !bytes.Equal(got, want) {
			t.Fatalf("%s: got %s, want %s", data, got, want)
		}
	}
}
