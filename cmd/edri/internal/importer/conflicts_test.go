package importer

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/event"
)

func TestARepeatedImportReportsIDConflictsAgain(t *testing.T) {
	t.Parallel()
	byID := table.Options{Type: "sale", Source: "/s", IDColumn: "id"}
	for name, test := range map[string]struct {
		header, line string
		isTable      bool
		producer     string
	}{
		"CloudEvents": {"", `{"specversion":"1.0","id":"%d","source":"/s","type":"sale"}`, false, ""},
		"named":       {"", `{"specversion":"1.0","id":"%d","source":"/s","type":"sale"}`, false, "mine"},
		"CSV":         {"id\n", "%d", true, ""},
		"records":     {"", `{"id":%d}`, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, ctx, text := newSite(t), t.Context(), test.header
			for id := range 5 {
				text += fmt.Sprintf(test.line+"\n", id)
			}
			cfg := s.file("a", text, byID)
			cfg.Producer = test.producer
			if !test.isTable {
				cfg.Table = nil
			}
			for _, id := range []string{"3", "4"} {
				must(s.Append(ctx, "other", event.ExpectAny, event.Event{ID: id, Source: "/s", Type: "other"}))
			}
			if got := must(s.run(ctx, cfg)); got.Stored != 3 || got.Bad != 2 {
				t.Fatalf("the first import gives %+v", got)
			}
			if got := must(s.run(ctx, cfg)); got.Skipped != 3 || got.Bad != 2 {
				t.Errorf("the second import gives %+v", got)
			}
			must(s.PurgeStreams(ctx, "/s"))
			if got := must(s.run(ctx, cfg)); got.Skipped != 3 || got.Bad != 2 || len(s.events()) != 2 {
				t.Errorf("after a purge, it gives %+v and %d events", got, len(s.events()))
			}
		})
	}
}

func TestRowsThatOnlyConvertDifferentlyAreNoConflicts(t *testing.T) {
	t.Parallel()
	s, o := newSite(t), table.Options{Type: "sale", IDColumn: "id", Changes: []string{"zip"}}
	must(s.run(t.Context(), s.file("a", "id,zip\n1,10115\n", o)))
	if got := must(s.run(t.Context(), s.file("a", "id,zip\n1,10115\n2,01067\n", o))); got.Stored != 1 || got.Bad != 0 {
		t.Errorf("a new type gives %+v", got)
	}
	o.Strings = []string{"id"}
	if got := must(s.run(t.Context(), s.file("a", "id,zip\n1,10115\n2,01067\n", o))); got.Skipped != 2 || got.Bad != 0 {
		t.Errorf("a new flag gives %+v", got)
	}
}

func TestAnInterruptedTableReportsItsConflictsAgain(t *testing.T) {
	t.Parallel()
	s, text := newSite(t), "id\n"
	for id := range 4 * maxBatchLines {
		text += fmt.Sprintln(id)
	}
	must(s.Append(t.Context(), "other", event.ExpectAny, event.Event{ID: "0", Source: "/import/sale", Type: "other"}))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cfg := s.file("a", text, table.Options{Type: "sale", IDColumn: "id"})
	cfg.Note = func(string, ...any) { interrupt() }
	first, err := s.run(ctx, cfg)
	if err == nil || !strings.HasPrefix(first.Producer, tablePrefix) {
		t.Fatalf("the interrupted import gives %+v, %v", first, err)
	}
	check(s.DeleteProducer(t.Context(), first.Producer+"-refused-1-1")) // as if the process had been killed before
	cfg.Note = nil
	for range 2 {
		if got := must(s.run(t.Context(), cfg)); got.Bad != 1 {
			t.Errorf("got %+v", got)
		}
	}
}

func TestABadLastRowMakesNoConflictsOfTheRowsBeforeIt(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for name, test := range map[string]struct {
		first, second string
		with          table.Options // in the second import
	}{
		"corrected": {"id,zip\n1,10115\n2", "id,zip\n1,10115\n2,01067", table.Options{IDColumn: "id"}},
		"completed": {`{"id":1,"zip":10115}` + "\n{", `{"id":1,"zip":10115}` + "\n" + `{"id":2}`, table.Options{IDColumn: "id", Strings: []string{"zip"}}},
		"accepted":  {"n,zip\n?,10115\n2", "n,zip\n?,10115\n2", table.Options{ShortRows: true, Nulls: []string{"?"}}},
	} {
		test.with.Type, test.with.Changes = name, []string{"zip"}
		if got := must(s.run(t.Context(), s.file(name, test.first, table.Options{Type: name, IDColumn: test.with.IDColumn}))); got.Stored != 1 || got.Bad != 1 {
			t.Fatalf("%s: the first import gives %+v", name, got)
		}
		for range 2 {
			if got := must(s.run(t.Context(), s.file(name, test.second, test.with))); got.Stored+got.Skipped != 2 || got.Bad != 0 {
				t.Errorf("%s: got %+v", name, got)
			}
		}
	}
}

func TestAStoredLineIsNoConflictIfItsIDIsUsedAgainLater(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t), t.Context()
	cfg := s.file("a", `{"specversion":"1.0","id":"1","source":"/s","type":"sale"}`, table.Options{})
	cfg.Table = nil
	must(s.run(ctx, cfg))
	for _, id := range []string{"2", "3", "4", "1"} { // the window forgets the first event
		must(s.Append(ctx, "other", event.ExpectAny, event.Event{ID: id, Source: "/s", Type: "other"}))
	}
	if got := must(s.run(ctx, cfg)); got.Skipped != 1 || got.Bad != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestAnAddedContentTypeIsNoConflict(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	copied := s.file("copied", `{"specversion":"1.0","id":"1","source":"/import/sale","type":"sale","datacontenttype":"application/json","data":{"id":1,"n":2}}`, table.Options{})
	copied.Table = nil
	must(s.run(t.Context(), copied))
	if got := must(s.run(t.Context(), s.file("rows", "id,n\n1,2\n", table.Options{Type: "sale", IDColumn: "id"}))); got.Duplicates != 1 {
		t.Errorf("the source of the copied event gives %+v", got)
	}
}

func TestAnotherSpellingOfANumberIsNoConflict(t *testing.T) {
	t.Parallel()
	s, o := newSite(t), table.Options{Type: "sale", IDColumn: "id"}
	must(s.run(t.Context(), s.file("a", "id,total,note\n1,6.50,a\n2,7.00,v1.10\n3,0.10000000000000000001,c\n", o)))
	saved := s.file("b", "id,total,note\n1,6.5,a\n2,7,v1.1\n3,0.1,c\n5,1,e\n", o)
	if got := must(s.run(t.Context(), saved)); got.Duplicates != 1 || got.Bad != 2 {
		t.Errorf("the other spelling gives %+v", got)
	}
	if got := must(s.run(t.Context(), saved)); got.Skipped != 2 || got.Bad != 2 {
		t.Errorf("its repeat gives %+v", got)
	}
	strict := s.file("c", "id,total,note\n1,6.500,a\n4,1,d\n", o)
	strict.Strict = true
	if got, err := s.run(t.Context(), strict); err != nil || got.Duplicates != 1 || got.Stored != 1 {
		t.Errorf("a strict import gives %+v and %v", got, err)
	}
	o.Type, o.Source = "refund", "/import/sale"
	if got := must(s.run(t.Context(), s.file("d", "id,total,note\n1,6.5,a\n", o))); got.Bad != 1 {
		t.Errorf("another type gives %+v", got)
	}
}
