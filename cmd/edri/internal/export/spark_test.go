package export

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
)

// spark returns a function that runs statements in Spark, or skips the test.
func spark(t *testing.T) func(statements string) string {
	prefix := must(filepath.Abs("../../../../bin/.spark"))
	if _, err := os.Stat(prefix); err != nil || os.Getenv("EDRI_SOAK") == "" {
		t.Skip("needs Spark and takes minutes: run make soak, or make spark and set EDRI_SOAK=1")
	}
	return func(statements string) string {
		cmd := exec.Command(prefix+"/bin/spark-sql", "--master", "local[1]", "--conf", "spark.ui.enabled=false",
			"--conf", "spark.sql.catalogImplementation=in-memory", "-e", statements)
		cmd.Dir = t.TempDir()
		cmd.Env = []string{"PATH=" + prefix + "/bin:/usr/bin:/bin", "HOME=" + cmd.Dir, "LC_ALL=C.UTF-8", "SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_HOSTNAME=localhost"}
		cmd.Stderr = t.Output()
		got, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v\n%s", err, got)
		}
		return string(got)
	}
}

func TestSparkReadsTheFiles(t *testing.T) {
	run := spark(t)
	if got := run(selectOdd("unix_micros", "parquet.`"+oddEvents(t).dir+"`")); !strings.Contains(got, oddRows) {
		t.Errorf("%s\nwant\n%s", got, oddRows)
	}
}

// filtersOn returns conditions in SQL, each with the same condition in Go.
func filtersOn(field parquet.Field, pivot parquet.Value) map[string]func(parquet.Value) bool {
	filters := map[string]func(parquet.Value) bool{"is null": parquet.Value.IsNull}
	literal := pivot.String()
	switch {
	case field.Name() == "time", field.Name() == "stamp":
		literal = "timestamp_micros(" + literal + ")"
	case field.Name() == "bytes":
		literal = fmt.Sprintf("x'%x'", literal)
	case pivot.Kind() == parquet.ByteArray:
		prefix := literal[:len(literal)-1]
		filters["like '"+prefix+"%'"] = func(v parquet.Value) bool { return strings.HasPrefix(string(v.ByteArray()), prefix) }
		filters["<> ''"] = func(v parquet.Value) bool { return len(v.ByteArray()) > 0 }
		literal = "'" + literal + "'"
	}
	for operator, order := range map[string]int{"< ": -1, "= ": 0, "> ": 1} {
		filters[operator+literal] = func(v parquet.Value) bool { return !v.IsNull() && field.Type().Compare(v, pivot) == order }
	}
	return filters
}

// withNullPages changes a file's page index to say that no page has a value. A reader that trusts the index finds no rows.
func withNullPages(content []byte) []byte {
	file := must(parquet.OpenFile(bytes.NewReader(content), int64(len(content))))
	for _, group := range file.Metadata().RowGroups {
		for _, chunk := range group.Columns {
			stored := content[chunk.ColumnIndexOffset:][:chunk.ColumnIndexLength]
			if len(stored) == 0 {
				continue
			}
			var index format.ColumnIndex
			check(thrift.Unmarshal(new(thrift.CompactProtocol), bytes.Clone(stored), &index))
			for i := range index.NullPages {
				index.NullPages[i] = true
			}
			copy(stored, must(thrift.Marshal(new(thrift.CompactProtocol), &index)))
		}
	}
	return content
}

func TestSparkFiltersEachColumnOfNewAndRepairedFiles(t *testing.T) {
	run := spark(t)
	const events = 45_000 // several pages in each row group
	l, old := lake{T: t, ctx: t.Context()}.empty(), withNullPages(variedFile(events, true))
	l.put("good/new.parquet", variedFile(events, false))
	l.put("good/repaired.parquet", old)
	must(l.repair())
	l.put("old/old.parquet", old)
	rows := make([]parquet.Row, events)
	for i := range rows {
		rows[i] = newRow(variedEvent(i)).values
	}
	// The old file shows that this Spark trusts a page index.
	statements := fmt.Sprintf("create temporary view good using parquet options (path '%s/good'); "+
		"select 'old', count(*) from parquet.`%[1]s/old` where subject > '';", l.dir)
	want := map[string]string{"old\t0": "the old file"}
	for c, field := range parquet.SchemaOf(columns{}).Fields() {
		pivot := events / 2
		for len(rows[pivot][c].Bytes()) == 0 {
			pivot++
		}
		for filter, selects := range filtersOn(field, rows[pivot][c]) {
			var sum int64
			for _, row := range rows {
				if selects(row[c]) {
					sum += row[0].Int64()
				}
			}
			condition := eventrow.Names[c] + " " + filter
			statements += fmt.Sprintf("select 'q%d', coalesce(sum(position), 0) from good where %s;", len(want), condition)
			want[fmt.Sprintf("q%d\t%d", len(want), 2*sum)] = condition
		}
	}
	got := run(statements)
	for line, condition := range want {
		if !strings.Contains(got, line+"\n") {
			t.Errorf("%s: want %q", condition, line)
		}
	}
	t.Log(got)
}
