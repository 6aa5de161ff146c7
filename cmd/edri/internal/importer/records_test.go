package importer

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/internal/base/slow"
)

// file writes a file, and returns the configuration that imports it as a table.
func (s site) file(name, text string, o table.Options) Config {
	path := filepath.Join(s.dir, name)
	check(os.WriteFile(path, []byte(text), 0o600))
	return Config{Path: path, Table: &o}
}

func TestRecordsAreStoredOnceHoweverTheyAreSaved(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const a, b = `{"n":9007199254740993,"a":"ä"}`, `{"n":70.50,"a":"x"}`
	const lines = a + "\n" + a + "\n" + b + "\n"
	for _, step := range []struct {
		what, text string
		stored     uint64
	}{
		{"lines", lines, 3},
		{"repeated", lines, 0},
		{"from Windows", wide("\ufeff"+strings.ReplaceAll(lines, "\n", "\r\n\r\n"), 0), 0},
		{"an array", zstandard(t, "[\n"+a+",\n"+a+", "+b+"]"), 0},
		{"indented", strings.ReplaceAll(lines, ",", ",\n  "), 0},
		{"grown", lines + a, 1},
		{"empty", "", 0},
		{"an empty array", "[\n]\n", 0},
	} {
		if got, err := s.run(t.Context(), s.file("log.json", step.text, table.Options{Type: "click"})); err != nil || got.Stored != step.stored || got.Bad != 0 {
			t.Errorf("%s: %+v, %v", step.what, got, err)
		}
	}
	got := ""
	for _, e := range s.events() {
		got += string(e.Data) + "\n"
	}
	if got != lines+a+"\n" {
		t.Errorf("the data is %s", got)
	}
}

func TestALogMayBeginWithOtherText(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"[INFO] ready\n" + strings.Repeat(`{"a":1,"b":2}`+"\n", 2): `3 rows, 1 bad: "data":{"a":1,"b":2}}`,
		"payload\n" + strings.Repeat(`{"a":1}`+"\n", 2):            `2 rows, 0 bad: "data":{"payload":"{\"a\":1}"}}`,
	} {
		p := must(DryRun(t.Context(), Config{Path: "-", Stdin: strings.NewReader(text), Note: t.Logf, Printable: strings.TrimSpace}))
		_, data, _ := strings.Cut(string(p.First), `"TYPE",`)
		if got := fmt.Sprintf("%d rows, %d bad: %s", p.Rows, p.Bad, data); got != want {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}

func TestAFileWithTheNameOfJSONIsNotReadAsCSV(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, text := range []string{"// exported\n[\n {\n  \"a\": 1\n }\n]\n", "[\n\"a\",\n\"b\"\n]\n"} {
		if got, err := s.run(t.Context(), s.file("a.json", text, table.Options{Type: "t"})); err != nil || got.Stored != 0 || got.Bad == 0 {
			t.Errorf("%q gives %+v, %v", text, got, err)
		}
	}
}

func TestALogMayGrowDuringItsImport(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	cfg := s.file("log", `{"n":1}`+"\n", table.Options{Type: "t"})
	cfg.Note = t.Logf
	im := must(Open(t.Context(), cfg))
	defer im.Close()
	s.file("log", `{"n":1}`+"\n"+`{"n":2}`+"\n", table.Options{})
	if got, err := im.Run(t.Context(), s.Client); err != nil || got.Stored != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
	if got := must(s.run(t.Context(), cfg)); got.Stored != 1 || got.Skipped != 1 {
		t.Errorf("the next import gives %+v", got)
	}
}

func TestMemoryDoesNotGrowWithAnArrayOfRecords(t *testing.T) {
	slow.Test(t)
	var sizes []int64
	probe := readerFunc(func([]byte) (int, error) {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		sizes = append(sizes, int64(stats.HeapAlloc))
		return 0, io.EOF
	})
	var body strings.Builder
	for n := range 100_000 {
		fmt.Fprintf(&body, `{"kind":"k%d","name%d":"some words"},`, n, n)
	}
	const warmUp = 1 << 20 // the bounded sets of names are full by then
	scanned := must(scan("-", table.Options{TypeColumn: "kind"}, func() (io.Reader, error) {
		return io.MultiReader(strings.NewReader("["+body.String()[:warmUp]), probe, strings.NewReader(body.String()[warmUp:]), probe, strings.NewReader("{}]")), nil
	}))
	check(scanned.Decide(nil))
	rows, err := scanned.Rows("")
	for err == nil {
		_, err = rows.Next()
	}
	if len(sizes) != 4 || max(sizes[1]-sizes[0], sizes[3]-sizes[2]) > 1<<18 || scanned.Count != 100_001 {
		t.Errorf("the heap in each pass over %d records: %v", scanned.Count, sizes)
	}
}

func TestALogMayEndWithinACharacter(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	if got, err := s.run(t.Context(), s.file("log", "{\"a\":1}\n{\"a\":\"\xc3", table.Options{Type: "t"})); err != nil || got.Stored != 1 || got.Bad != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
}
