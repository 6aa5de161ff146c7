package export

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
)

// variedEvent has long names, stretches of nulls, and times on both sides of 1970.
func variedEvent(i int) *event.Recorded {
	name := func(values int) string { return fmt.Sprintf("%cäöüäöüäöü/%d", 'a'+i/700%26, i*7919%values) }
	e := &event.Recorded{Position: event.Position(i + 1), Revision: event.Revision(i%977 + 1), Stream: name(501), Stamp: time.Unix(int64(i), 0)}
	e.ID, e.Type, e.Source = name(1e6), name(3), name(5)
	switch i / 400 % 4 {
	case 0:
		e.Subject, e.Actor, e.Cause = name(50), name(7), event.Position(i)
		e.Time = time.Unix(int64(i*7919%5000-2500)*1e5, 0)
		e.Extensions = map[string]event.Value{event.AttrCorrelation: event.String(name(90))}
		e.Data = fmt.Appendf(nil, `{"n":%d,"text":"%300d"}`, i, i)
	case 1:
		e.DataContentType, e.Data = "image/png", bytes.Repeat([]byte{byte(i)}, i%40)
	}
	return e
}

// variedFile returns a file of three row groups. If old is set, the file has a page index, like those of release a431d614.
func variedFile(events int, old bool) []byte {
	s := must(newSpool())
	defer s.local.Close()
	for i := range events {
		check(s.add(variedEvent(i)))
		if (i+1)%(events/3) == 0 {
			check(errors.Join(s.writeBatch(), s.writer.Flush()))
		}
	}
	if old {
		check(s.writer.Close())
	} else {
		must(s.finish())
	}
	return must(io.ReadAll(io.NewSectionReader(s.local, 0, 1<<30)))
}

func (l lake) put(name string, content []byte) {
	check(l.Store.Put(l.ctx, name, bytes.NewReader(content), int64(len(content))))
}

func (l lake) get(name string) []byte { return must(os.ReadFile(filepath.Join(l.dir, name))) }

func (l lake) repair() (reported []string, err error) {
	_, err = Repair(l.ctx, l.Store, func(name string, _ error) { reported = append(reported, name) })
	return reported, err
}

// misleading returns the columns of a variedFile whose statistics or page index would hide a value of the events
// from first on.
func misleading(content []byte, first int) map[string]bool {
	file := must(parquet.OpenFile(bytes.NewReader(content), int64(len(content))))
	wrong, at := map[string]bool{}, first
	for g, group := range file.RowGroups() {
		var rows []parquet.Row
		for range group.NumRows() {
			rows = append(rows, newRow(variedEvent(at)).values)
			at++
		}
		for c, chunk := range group.ColumnChunks() {
			stats := file.Metadata().RowGroups[g].Columns[c].MetaData.Statistics
			index, noIndex := chunk.ColumnIndex()
			kind, nulls := chunk.Type(), int64(0)
			for _, row := range rows {
				excludes := func(least, most []byte) bool {
					return least != nil && kind.Compare(row[c], kind.Kind().Value(least)) < 0 || most != nil && kind.Compare(row[c], kind.Kind().Value(most)) > 0
				}
				switch {
				case row[c].IsNull():
					nulls++
				case excludes(stats.MinValue, stats.MaxValue), excludes(stats.Min, stats.Max),
					noIndex == nil && parquet.Search(index, row[c], kind) == index.NumPages():
					wrong[eventrow.Names[c]] = true
				}
			}
			if nulls != stats.NullCount {
				wrong[eventrow.Names[c]] = true
			}
		}
	}
	return wrong
}

func TestNoStatisticOrIndexHidesAValue(t *testing.T) {
	t.Parallel()
	file := variedFile(3000, false)
	if got := misleading(file, 0); len(got) > 0 {
		t.Errorf("these columns mislead: %v", got)
	}
	if got := misleading(file, 1); !got["position"] {
		t.Errorf("for other events, only %v mislead, want the position too", got)
	}
}

func TestARepairSurvivesAKillAndChangesOnlyOldFiles(t *testing.T) {
	t.Parallel()
	old, good := variedFile(900, true), variedFile(900, false)
	rows := func(b []byte) []columns { return must(parquet.Read[columns](bytes.NewReader(b), int64(len(b)))) }
	if !reflect.DeepEqual(rows(good), rows(old)) {
		t.Fatal("the rows differ")
	}
	var foreign bytes.Buffer
	check(parquet.Write(&foreign, rows(old), parquet.CreatedBy("other", "1", "")))
	for survived := range 4 {
		l := lake{T: t, ctx: t.Context()}.empty()
		l.put("day=1/a.parquet", old)
		l.put("day=2/b.parquet", old)
		l.put("day=2/foreign.parquet", foreign.Bytes())
		l.put("day=3/cut.parquet", old[:100])
		calls := 0
		_, _ = l.hooked(func(_ string, call func() error) error {
			calls++
			if calls > survived {
				return errKilled
			}
			return call()
		}).repair()
		reported, err := l.repair()
		if err == nil || len(reported) != min(3, 4-survived) || reported[0] != "day=3/cut.parquet" {
			t.Errorf("after %d calls, the next repair reports %v, %v", survived, reported, err)
		}
		for name, want := range map[string][]byte{"1/a": good, "2/b": good, "2/foreign": foreign.Bytes(), "3/cut": old[:100]} {
			if !bytes.Equal(l.get("day="+name+".parquet"), want) {
				t.Errorf("after %d calls, %s has other bytes", survived, name)
			}
		}
	}
}

func TestAnExportWarnsOfOldFilesUntilTheyAreRepaired(t *testing.T) {
	l := setup(t)
	l.append("a", 3, 1)
	l.wantExport(Config{}, nil)
	check(os.WriteFile(l.files()[0], variedFile(3, true), 0o600))
	var warnings []string
	cfg := Config{Warn: func(warning string) { warnings = append(warnings, warning) }}
	l.wantExport(cfg, nil)
	must(l.repair())
	l.append("a", 1, 1)
	l.wantExport(cfg, nil)
	l.want(1, 2, 3, 4)
	if len(warnings) != 1 || !strings.Contains(warnings[0], "--repair") {
		t.Errorf("the warnings are %q", warnings)
	}
}
