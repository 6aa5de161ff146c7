package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const sqlEvents = 200_000

// sqlQuestions are written in the SQL of edri. duckSQL translates them.
var sqlQuestions = []struct{ name, sql string }{
	{"group by", `select data->>'country', count(*), sum(data->>'total') from events where type = 'order.placed' group by 1 order by 1`},
	{"group by on all events", `select type, count(*), max(data->>'order') from events group by 1 order by 1`},
	{"join on the data", `select o.data->>'country', count(*), sum(o.data->>'total') from events o
		left join events p on p.type = 'order.paid' and p.data->>'order' = o.data->>'order'
		where o.type = 'order.placed' and p.type is null group by 1 order by 1`},
	{"join on the stream", `select o.data->>'country', s.data->>'carrier', count(*) from events o join events s on s.stream = o.stream
		where o.type = 'order.placed' and s.type = 'order.shipped' group by 1, 2 order by 1, 2`},
}

// sql compares edri sql with DuckDB, which reads the same events from a JSON file.
func (b *bench) sql(ctx context.Context) error {
	return b.inShop(ctx, "sql", sqlEvents, func(h *historyBench) error {
		file := filepath.Join(h.dir, "events.jsonl")
		lines, err := h.ask(ctx, h.command("events", "query", "--type-prefix", "order.", "-o", "jsonl"))
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(lines.text), 0o600); err != nil {
			return err
		}
		for _, question := range sqlQuestions {
			a, err := h.inTurn(ctx, h.command("sql", "-o", "csv", question.sql), h.duck(duckSQL(question.sql, file)))
			if err != nil {
				return err
			}
			sql, duck := a[0], a[1]
			_, rows, _ := strings.Cut(sql.text, "\n")
			if rows == "" || !slices.Equal(strings.Fields(rows), strings.Fields(duck.text)) {
				return fmt.Errorf("%s: the answers differ:\n%s\nDuckDB:\n%s", question.name, rows, duck.text)
			}
			atMost(2, question.name+", edri sql ÷ DuckDB on a JSON file", "processor s", sql.processor, duck.processor)
			fmt.Printf("%s: %.2f s and %.0f MiB; DuckDB %.2f s and %.0f MiB\n", question.name, sql.seconds, sql.mebibytes, duck.seconds, duck.mebibytes)
		}
		return nil
	})
}

// duckSQL lets DuckDB read the fields of the data as typed columns.
func duckSQL(sql, file string) string {
	sql = regexp.MustCompile(`->>'(\w+)'`).ReplaceAllString(sql, `."$1"`)
	quoted := "read_ndjson('" + file + "')"
	return strings.NewReplacer("from events", "from "+quoted, "join events", "join "+quoted, ".stream", ".edristream").Replace(sql)
}
