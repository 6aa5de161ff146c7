package sqldb

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ncruces/go-sqlite3"
)

func (g generator) json(depth int) string {
	if depth == 0 || g.IntN(4) == 0 {
		lax := g.pick(`0x10`, `'a'`, "\"\xff\"")
		return g.pick(`7`, `-0.50`, `1E3`, `"a"`, `""`, `"a b"`, `"\u00e4\n\""`, `true`, `null`, `[]`, `{}`, lax)
	}
	isObject := g.IntN(4) > 0
	var children []string
	for range 1 + g.IntN(3) {
		child := g.json(depth - 1)
		if isObject {
			child = g.pick(`"a"`, `"a"`, `"b"`, `"A"`, `"ä"`, `"a-b"`, `"a.b"`, `"0"`, `"\u0061"`, `"a\u0000"`) + g.pick(":", ":", " :\n") + child
		}
		children = append(children, child)
	}
	if isObject {
		return "{" + strings.Join(children, ",") + "}"
	}
	return "[" + strings.Join(children, ",") + "]"
}

func (g generator) path() string {
	if g.IntN(4) == 0 {
		return g.pick("$", "", "a", "b", "ä", "a-b", "0", "a.b", "[0]", "a[0]")
	}
	path := "$"
	for range 1 + g.IntN(3) {
		path += g.pick(".a", ".a", ".b", ".ä", ".a-b", ".0", "[0]", "[1]", "[01]", "[#-1]", `."a.b"`, ".")
	}
	return path
}

func TestDocumentsFindWhatSQLiteFinds(t *testing.T) {
	t.Parallel()
	conn := must(sqlite3.Open(":memory:"))
	defer conn.Close()
	arrow, _, err := conn.Prepare("select ?1 -> ?2")
	check(err)
	defer arrow.Close()
	g := generator{rand.New(rand.NewPCG(1, 2))}
	texts := []string{"", `{"b":` + strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth) + "}"}
	texts = append(texts, make([]string, 6)...)
	var seen documents
	var found, missing int
	for range 20_000 {
		texts[2+g.IntN(len(texts)-2)] = g.json(3) // most texts come again
		text, path := g.pick(texts...), g.path()
		steps := plainSteps(path)
		if steps == nil {
			continue
		}
		got, sure := seen.find([]byte(text), steps)
		if !sure {
			continue
		}
		value, err := selectValue(arrow, text, path)
		if want, _ := value.(string); err != nil || string(got) != want {
			t.Fatalf("%s -> %s: got %s, want %s, error %v", text, path, got, want, err)
		}
		if got == nil {
			missing++
		} else {
			found++
		}
	}
	if found < 100 || missing < 100 {
		t.Errorf("only %d values were found, and %d were missing, without SQLite", found, missing)
	}
}
