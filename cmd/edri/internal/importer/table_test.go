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

	"golang.org/x/text/encoding/charmap"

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
	im, err := Open(ctx, cfg)
	if err != nil {
		return Summary{}, err
	}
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
		asNew            bool
		stored           int
		err, note        string
	}{
		{what: "equal rows", file: "a", rows: "x,1 x,1 y,2", stored: 3},
		{what: "another file that begins alike", file: "b", rows: "x,1 x,1 z,3", err: "--new-rows"},
		{what: "confirmed", file: "b", rows: "x,1 x,1 z,3", asNew: true, stored: 3},
		{what: "confirmed again", file: "b", rows: "x,1 x,1 z,3", asNew: true},
		{what: "repeated", file: "a", rows: "x,1 x,1 y,2"},
		{what: "renamed and saved again", file: "c", rows: ` "x",1 x,1 , y,2 `},
		{what: "grown", file: "a", rows: "x,1 x,1 y,2 x,1", stored: 1, note: "has grown"},
		{what: "grown into another type", file: "a", rows: "x,1 x,1 y,2 x,1 x,many", err: "from number to string"},
		{what: "grown again", file: "a", rows: "x,1 x,1 y,2 x,1 x,5", stored: 1, note: "has grown"},
		{what: "renamed after growing", file: "c", rows: "x,1 x,1 y,2 x,1 x,5"},
		{what: "the first version", file: "c", rows: "x,1 x,1 y,2"},
		{what: "the second version", file: "c", rows: "x,1 x,1 y,2 x,1", err: "imported before"},
		{what: "sorted after growing", file: "a", rows: "y,2 x,1 x,1 x,1 x,5", err: "imported before"},
		{what: "renamed and grown", file: "d", rows: "x,1 x,1 z,3 z,4", err: "begins with all rows"},
		{what: "confirmed", file: "d", rows: "x,1 x,1 z,3 z,4", asNamed: true, stored: 1},
		{what: "a bad row", file: "e", rows: "e,1 f g,3", stored: 2, note: "bad row"},
		{what: "sorted", file: "e", rows: "g,3 f e,1", err: "imported before"},
		{what: "grown at the top", file: "e", rows: "d,0 e,1 f g,3", err: "imported before"},
		{what: "corrected", file: "e", rows: "e,1 f,2 g,3", err: "only corrected cells"},
		{what: "confirmed", file: "e", rows: "e,1 f,2 g,3", asNamed: true, stored: 1, note: "starting again"},
		{what: "repeated after the correction", file: "e", rows: "e,1 f,2 g,3"},
		{what: "a row inserted", file: "e", rows: "e,1 h,0 f,2 g,3", asNamed: true, err: "moved rows"},
		{what: "replaced", file: "e", rows: "p,1 q,2.50 r,3", stored: 3},
		{what: "renamed and sorted", file: "f", rows: "r,3 q,2.50 p,1", err: "imported before"},
		{what: "renamed, saved again and corrected at both ends", file: "g", rows: "p,7 q,2.5 r,9", err: "row 2 was imported before"},
	} {
		cfg := s.csv(step.file, step.rows)
		cfg.NewRows = step.asNew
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
	must(s.run(t.Context(), Config{Path: "-", Stdin: strings.NewReader(text), Encoding: charmap.Windows1252, Table: &table.Options{Type: "sale", Stream: "s/", StreamColumn: "id"}}))
	must(s.run(t.Context(), Config{Path: "-", Stdin: strings.NewReader(text), Encoding: charmap.Windows1252, Table: &table.Options{Type: "named"}, Producer: "mine"}))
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

func TestOtherColumnsOrIDsStoreNoRowTwice(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, step := range []struct{ file, lines, id, want string }{
		{"header", "k,v x,1", "", ""},
		{"header", "k,v,w x,1,2 y,3,4", "", "--new-rows"},
		{"add", "k,v x,1", "", ""},
		{"add", "k,v x,1 y,2", "k", "imported without --id-column"},
		{"drop", "k,v x,1", "k", ""},
		{"drop", "k,v x,1", "", "--new-rows"},
		{"drop", "k,v y,2 x,1", "k", ""},
		{"garbled", "k,v Plzeò,1 Äà,2", "k", ""},
		{"garbled", "k,v Plzeň,1", "k", "imported before"},
		{"garbled", "k,v Да,2", "k", "imported before"},
		{"dates", "k,v 2012-01-13,1 2012-01-14,2", "k", ""},
		{"dates", "k,v 1/13/2012,1 1/14/2012,2", "k", `other id "2012-01-13"`},
		{"dates", "k,v 2012-01-14,2 2012-01-15,2", "k", ""},
		{"zeros", "k,v 10115,a 00501,b", "k", ""},
		{"zeros", "k,v 10115,a 501,b", "k", `other id "00501"`},
		{"floats", "k,v 1,a 2,b", "k", ""},
		{"floats", "k,v 1.0,a 2.0,b", "k", `other id "1"`},
		{"foreign", "k,v Иван,1 Köln,2", "k", ""},
		{"foreign", "k,v Петр,1 Köln,2", "k", ""},
	} {
		_, err := s.run(t.Context(), s.file(step.file, strings.ReplaceAll(step.lines, " ", "\n"), table.Options{Type: step.file, IDColumn: step.id}))
		if (err == nil) != (step.want == "") || !strings.Contains(fmt.Sprint(err), step.want) {
			t.Errorf("%+v gives %v", step, err)
		}
	}
}

func TestACopyWithACorrectionInEveryRowIsRefused(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	numbered := func(from, to int, correction float64) string {
		text := "k,v,unit"
		for i := from; i < to; i++ {
			text += fmt.Sprintf(" key%d,%v,EUR", i, float64(1000+i)+correction)
		}
		return text
	}
	const sales = "day,shop,net,gross,unit 2026-03-01,a,10,12,EUR 2026-03-02,b,20,24,EUR 2026-03-03,c,30,36,EUR"
	for n, test := range []struct {
		what, first, second, id string
		isNew                   bool
	}{
		{what: "a column", first: "k,v x,1 y,2", second: "k,v x,10 y,20"},
		{what: "the only row", first: "k,v x,1", second: "k,v x,2"},
		{what: "a column, sorted and renamed", first: "k,v x,1 y,2", second: "value,key 20,y 10,x"},
		{what: "a column, and grown", first: "k,v x,1 y,2", second: "k,v x,10 y,20 z,30"},
		{what: "a column, with a row removed", first: "k,v x,1 y,2 z,3", second: "k,v x,10 z,30"},
		{what: "a column, with rows removed and inserted", first: numbered(0, 200, 0), second: numbered(5, 210, 0.5)},
		{what: "reordered columns with one old row", first: "k,v x,1 y,2 z,3", second: "v,k 9,q 2,y"},
		{what: "an added column", first: "k,v x,1 y,2", second: "k,w,v x,7,1 y,8,2"},
		{what: "an added column of ids", first: "k,v x,1 y,2", second: "id,k,v 7,x,1 8,y,2", id: "id"},
		{what: "dropped columns", first: sales, second: "shop,net a,10 b,20 c,30"},
		{what: "two columns", first: sales, second: "day,shop,net,gross,unit 2026-03-01,a,1,1.2,EUR 2026-03-02,b,2,2.4,EUR 2026-03-03,c,3,3.6,EUR"},
		{what: "the dates", first: sales, second: strings.ReplaceAll(sales, "2026", "2025")},
		{what: "records", first: `{"k":"x","v":{"n":1}} {"k":"y","v":{"n":2}}`, second: `{"v":{"n":3},"k":"x"} {"v":{"n":4},"k":"y"}`},

		{what: "the next month", first: sales, second: "day,shop,net,gross,unit 2026-04-01,a,5,6,EUR 2026-04-02,b,20,24,EUR 2026-04-03,c,15,18,EUR", isNew: true},
		{what: "the next report", first: "day,code,city,n 2026-03-01,a,Ulm,1 2026-03-01,b,Hof,2", second: "day,code,city,n 2026-03-02,a,Ulm,3 2026-03-02,b,Hof,4", isNew: true},
		{what: "mostly other keys", first: numbered(0, 200, 0), second: numbered(150, 350, 0.5), isNew: true},
		{what: "one sensor", first: "k,v x,1 x,2", second: "k,v x,3 x,4", isNew: true},
	} {
		eventType := fmt.Sprint("type", n)
		must(s.run(t.Context(), s.file(eventType, strings.ReplaceAll(test.first, " ", "\n"), table.Options{Type: eventType})))
		before := len(s.events())
		second := s.file(eventType+"-second", strings.ReplaceAll(test.second, " ", "\n"), table.Options{Type: eventType, IDColumn: test.id})
		if !test.isNew {
			if _, err := s.run(t.Context(), second); !strings.Contains(fmt.Sprint(err), "--new-rows") || len(s.events()) != before {
				t.Errorf("%s: %d events after %d, and %v", test.what, len(s.events()), before, err)
			}
			second.NewRows = true
		}
		if got, err := s.run(t.Context(), second); err != nil || got.Stored == 0 || got.Stored != got.Lines {
			t.Errorf("%s: as new rows, it gives %+v, %v", test.what, got, err)
		}
	}
}

func TestARowOfDashesIsEmpty(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, file := range []string{"a", "a", "renamed"} {
		if got := must(s.run(t.Context(), s.csv(file, ",- x,1 -,2 -,-"))); got.Bad != 0 || len(s.events()) != 2 {
			t.Fatalf("%s gives %+v and %v", file, got, s.events())
		}
	}
	if got := must(s.run(t.Context(), s.csv("a", ",- x,1 -,2 -,- y,3"))); got.Stored != 1 {
		t.Errorf("the grown file gives %+v", got)
	}
	cfg := s.csv("a", ",- x,1")
	cfg.Note, cfg.Printable = t.Logf, strings.TrimSpace
	if p := must(DryRun(t.Context(), cfg)); p.Bad != 0 || !strings.Contains(string(p.First), `"item":"x"`) {
		t.Errorf("the preview is %+v", p)
	}
}

func TestACorrectedFileIsRefusedIfItsStoredRowsCannotBeRead(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	must(s.run(t.Context(), s.csv("a", "x,1 y,2 z,3")))
	must(s.PurgeStreams(t.Context(), "/import/sale"))
	for file, rows := range map[string]string{"a": "x,7 y,2 z,9", "b": "x,1 y,8 z,3"} {
		if _, err := s.run(t.Context(), s.csv(file, rows)); !strings.Contains(fmt.Sprint(err), "resembles") || len(s.events()) != 0 {
			t.Errorf("%s gives %v", rows, err)
		}
	}
}

func TestOneErrorNamesAllFlags(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	must(s.run(t.Context(), s.file("a", "zip\n10115", table.Options{Type: "t"})))
	cfg := s.file("b", "day;zip;price;paid;city\n01/02/2024;01067;1,799;$5;K\xf6ln\nTotal;;;;\n", table.Options{Type: "t", TimeColumn: "day"})
	for _, flag := range []string{"--encoding", "--accept-change"} {
		_, err := s.run(t.Context(), cfg)
		for _, want := range []string{flag, "--zone", "--date-order", "--decimal", "--number", "--totals"} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s is missing in: %v", want, err)
			}
		}
		cfg.Encoding = charmap.Windows1252
	}
	cfg.Table = &table.Options{Type: "t", TimeColumn: "day", Zone: "America/New_York", DateOrder: "dmy", Decimals: []string{"comma"}, Numbers: []string{"paid"}, Totals: "skip", Changes: []string{"zip"}}
	must(s.run(t.Context(), cfg))
	const want = `2024-02-01T05:00:00Z {"day":"2024-02-01","zip":"01067","price":1.799,"paid":5,"city":"Köln"}`
	if all := s.events(); len(all) != 2 || all[1].Time.UTC().Format(time.RFC3339)+" "+string(all[1].Data) != want {
		t.Errorf("the events are %v", all)
	}
}

func TestTheEncodingIsOnlyForInputThatIsNotUTF8(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for id, city := range []string{"Köln", "K\xf6ln"} {
		events := fmt.Sprintf(`{"specversion":"1.0","id":"a%d","source":"/s","type":"t"}`+"\n"+`{"specversion":"1.0","id":"%[1]d","source":"/s","type":"t","subject":"%s"}`, id, city)
		cfg := s.file("events", events, table.Options{})
		cfg.Table = nil
		if id == 1 {
			if _, err := s.run(t.Context(), cfg); !strings.Contains(fmt.Sprint(err), "line 2 is not UTF-8: save the file as UTF-8, or give --encoding") || len(s.events()) != 2 {
				t.Errorf("without the flag: %v", err)
			}
			cfg = Config{Path: "-", Stdin: strings.NewReader(events), Producer: "pipe"}
		}
		cfg.Encoding = charmap.Windows1252
		must(s.run(t.Context(), cfg))
		if all := s.events(); all[len(all)-1].Subject != "Köln" || len(all) != 2*id+2 {
			t.Errorf("%q gives %v", city, all)
		}
	}
}
