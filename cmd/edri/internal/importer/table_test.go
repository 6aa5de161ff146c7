package importer

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/servertest"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// site is a folder, and a node whose window forgets all but two events.
type site struct {
	*testing.T
	*client.Client
	dir string
}

func newSite(t *testing.T) site {
	url := servertest.Node(t, map[string]string{"dedup-window": "2"})
	c := must(client.New(client.Config{Servers: []string{url}, Logger: slog.New(slog.DiscardHandler)}))
	t.Cleanup(func() { c.Close() })
	return site{t, c, t.TempDir()}
}

func (s site) run(ctx context.Context, cfg Config) (Summary, error) {
	if cfg.Note == nil {
		cfg.Note = s.Logf
	}
	cfg.Printable = strings.TrimSpace
	im := must(Open(ctx, cfg))
	defer im.Close()
	return im.Run(ctx, s.Client)
}

// csv writes a file, whose rows are given between spaces.
func (s site) csv(name, rows string) Config {
	path := filepath.Join(s.dir, name)
	check(os.WriteFile(path, []byte("item,n\n"+strings.ReplaceAll(rows, " ", "\n")), 0o600))
	return Config{Path: path, Table: &table.Options{Type: "sale"}}
}

func (s site) events() (all []event.Recorded) {
	for e, err := range s.Read(s.Context(), client.Query{HideOwn: true}) {
		all = append(all, must(e, err))
	}
	return all
}

func TestRowsWithoutIDsAreStoredOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	named, total := "", 0
	for _, step := range []struct {
		what, file, rows string
		asNamed          bool // with the --producer of the last error
		stored           int
		err, note        string
	}{
		{what: "equal rows", file: "a", rows: "x,1 x,1 y,2", stored: 3},
		{what: "another file that begins alike", file: "b", rows: "x,1 x,1 z,3", stored: 3, note: "resembles"},
		{what: "repeated", file: "a", rows: "x,1 x,1 y,2"},
		{what: "renamed and saved again", file: "c", rows: ` "x",1 x,1 , y,2 `},
		{what: "grown", file: "a", rows: "x,1 x,1 y,2 x,1", stored: 1, note: "has grown"},
		{what: "grown into another type", file: "a", rows: "x,1 x,1 y,2 x,1 x,many", stored: 1, note: "has grown"},
		{what: "renamed after growing", file: "c", rows: "x,1 x,1 y,2 x,1 x,many", note: "stays strings"},
		{what: "the first version", file: "c", rows: "x,1 x,1 y,2"},
		{what: "the second version", file: "c", rows: "x,1 x,1 y,2 x,1", err: "older version"},
		{what: "sorted after growing", file: "a", rows: "y,2 x,1 x,1 x,1 x,many", err: "has changed"},
		{what: "renamed and grown", file: "d", rows: "x,1 x,1 z,3 z,4", err: "begins with all rows"},
		{what: "confirmed", file: "d", rows: "x,1 x,1 z,3 z,4", asNamed: true, stored: 1, note: "from string to number"},
		{what: "a bad row", file: "e", rows: "e,1 f g,3", stored: 2, note: "bad row"},
		{what: "sorted", file: "e", rows: "g,3 f e,1", err: "has changed"},
		{what: "grown at the top", file: "e", rows: "d,0 e,1 f g,3", err: "has changed"},
		{what: "corrected", file: "e", rows: "e,1 f,2 g,3", err: "has changed"},
		{what: "confirmed", file: "e", rows: "e,1 f,2 g,3", asNamed: true, stored: 1, note: "starting again"},
		{what: "repeated after the correction", file: "e", rows: "e,1 f,2 g,3"},
		{what: "a row inserted", file: "e", rows: "e,1 h,0 f,2 g,3", asNamed: true, err: "moved rows"},
		{what: "replaced", file: "e", rows: "p,1 q,2", stored: 2, note: "from this path"},
		{what: "renamed and sorted", file: "f", rows: "q,2 p,1", stored: 2, note: "resembles"},
		{what: "renamed and grown at the top", file: "g", rows: "o,0 p,1 q,2", stored: 3, note: "resembles"},
	} {
		cfg := s.csv(step.file, step.rows)
		if step.asNamed {
			cfg.Producer = named
		}
		notes := ""
		cfg.Note = func(format string, args ...any) { notes += fmt.Sprintf(format, args...) }
		_, err := s.run(t.Context(), cfg)
		if err == nil && ((notes == "") != (step.note == "") || !strings.Contains(notes, step.note)) {
			t.Errorf("%s: the notes are %q, want %q", step.what, notes, step.note)
		}
		total += step.stored
		if got := len(s.events()); got != total || (err == nil) != (step.err == "") || !strings.Contains(fmt.Sprint(err), step.err) {
			t.Fatalf("%s: %d events and error %v, want %d and %q", step.what, got, err, total, step.err)
		}
		if _, rest, ok := strings.Cut(fmt.Sprint(err), tablePrefix); ok {
			named = tablePrefix + rest
		}
	}
}

func TestATableIsStoredOnceAfterAnInterruptionAndWithoutItsName(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	half := strings.Repeat("x,1 ", 3*maxBatchLines)
	rows := half + "bad " + half
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cfg := s.csv("a", rows)
	cfg.Note = func(string, ...any) { interrupt() } // at the bad row
	first, err := s.run(ctx, cfg)
	if err == nil || first.Stored == 0 {
		t.Fatalf("the interrupted import gives %+v, %v", first, err)
	}
	must(s.run(t.Context(), s.csv("b", rows)))
	check(s.DeleteProducer(t.Context(), first.Producer))
	last := must(s.run(t.Context(), s.csv("c", rows)))
	if got := len(s.events()); got != 6*maxBatchLines || last.Duplicates != 6*maxBatchLines {
		t.Errorf("%d events after %+v", got, last)
	}
}

// A repeated import after an upgrade relies on these values of release 0.6.0.
func TestNamesIDsAndProgressOfRowsNeverChange(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const text = "Orders\nid;a;a;;n\n1;\"K\xf6ln\";x;;1.234,5\n2;y;z;;7\n"
	must(s.run(t.Context(), Config{Path: "-", Stdin: strings.NewReader(text), Table: &table.Options{Type: "sale", Stream: "s/", StreamColumn: "id"}}))
	must(s.run(t.Context(), Config{Path: "-", Stdin: strings.NewReader(text), Table: &table.Options{Type: "named"}, Producer: "mine"}))
	var got []string
	for p, err := range s.Producers(t.Context(), "", client.Linearizable) {
		got = append(got, fmt.Sprint(must(p, err).Name, " ", p.Last))
	}
	for _, e := range s.events() {
		got = append(got, e.ID)
	}
	want := []string{
		"import-csv-c6cb5a0b-07295759bf6e3636bc5383ce-5ee43c2345ce2e037db9b75b00000000-2 9223372036894084113", "mine 9223372036898829341",
		"07295759bf6e3636bc5383ce-1", "07295759bf6e3636bc5383ce-2", "3fd30542fe3f61b14bd4a4b2-1", "3fd30542fe3f61b14bd4a4b2-2",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAGrownTableDoesNotBringBackPurgedRows(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	must(s.run(t.Context(), s.csv("a", "x,1 y,2 z,3")))
	must(s.PurgeStreams(t.Context(), "/import/sale"))
	must(s.run(t.Context(), s.csv("a", "x,1 y,2 z,3 x,4")))
	if got := s.events(); len(got) != 1 || string(got[0].Data) != `{"item":"x","n":4}` {
		t.Errorf("the events are %v", got)
	}
}

func TestAGrownTableWithIDsDoesNotBringBackPurgedRows(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, step := range []struct {
		file, rows string
		stored     uint64
	}{
		{"a", "x,1 y,2", 2},
		{"a", "x,1 y,2 z,3", 1},
		{"b", "x,1 y,2 z,3 w,4", 1},
		{"a", "x,1 y,2", 0},
		{"a", "p,1 q,2 r,3 s,4", 4},
	} {
		cfg := s.csv(step.file, step.rows)
		cfg.Table.IDColumn = "item"
		if got := must(s.run(t.Context(), cfg)); got.Stored != step.stored {
			t.Fatalf("%+v gives %+v", step, got)
		}
		must(s.PurgeStreams(t.Context(), "/import/sale"))
	}
}

func TestAGrownTableReportsOtherColumnsIDsAndTypes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, step := range []struct{ file, lines, id, want string }{
		{"header", "k,v x,1", "", ""},
		{"header", "k,v,w x,1,2 y,3,4", "", "another header row"},
		{"add", "k,v x,1", "", ""},
		{"add", "k,v x,1 y,2", "k", "imported without --id-column"},
		{"drop", "k,v x,1", "k", ""},
		{"drop", "k,v x,1", "", "imported with --id-column"},
		{"drop", "k,v y,2 x,1", "k", ""},
		{"na", "k,v x,NA", "", `--null "NA"`},
		{"na", "k,v x,NA y,4", "", "from string to number"},
		{"na", "k,v x,NA y,4 z,5", "", ""},
		{"zip", "k,v x,", "k", ""},
		{"zip", "k,v x, y,10001", "k", ""},
		{"zip", "k,v x, y,10001 z,02134", "k", "from number to string"},
	} {
		cfg := Config{Path: filepath.Join(s.dir, step.file), Table: &table.Options{Type: step.file, IDColumn: step.id}}
		check(os.WriteFile(cfg.Path, []byte(strings.ReplaceAll(step.lines, " ", "\n")), 0o600))
		got := ""
		cfg.Note = func(format string, args ...any) {
			if strings.HasPrefix(format, "warning") {
				got += fmt.Sprintf(format, args...)
			}
		}
		if _, err := s.run(t.Context(), cfg); err != nil {
			got += err.Error()
		}
		if (got == "") != (step.want == "") || !strings.Contains(got, step.want) {
			t.Errorf("%+v gives %q", step, got)
		}
	}
}

func TestAnInputWithTheNewestEventsFirstNeedsFewReads(t *testing.T) {
	t.Parallel()
	h := &history{cluster: &fakeHistory{}}
	reads := map[time.Time]bool{}
	for day := range 1000 {
		check(h.cover(t.Context(), &event.Event{Source: "/s", Time: time.Now().AddDate(0, 0, -day-1)}))
		reads[h.since["/s"]] = true
	}
	if len(reads) > 50 {
		t.Errorf("%d reads", len(reads))
	}
}

func TestARowIsFoundThoughItWasImportedLongBeforeItsTime(t *testing.T) {
	t.Parallel()
	f, booked := &fakeHistory{window: 1}, time.Unix(0, 0).AddDate(1, 0, 0)
	f.append("/s", "1", booked)
	f.append("/s", "2", booked)
	h := &history{cluster: f, anyTime: true}
	if found := must(h.find(t.Context(), []line{lineOf("/s", "1", booked)})); !found[0].Duplicate {
		t.Errorf("found %v", found)
	}
}
