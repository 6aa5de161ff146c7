package sqldb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/internal/base/spelling"
)

// tableNames selects the names of the cluster's tables and of the caller's tables.
const tableNames = `select 'events' as name union all values ('keys'), ('runs'), ('steps') union all
	select name from pragma_table_list where name not glob 'sqlite_*' and name not in ('edri_source', 'edri_progress') and name not like 'steps'`

// ListTables is a statement that lists all tables with their columns.
const ListTables = `select t.name as "table", (select group_concat(name, ', ') from pragma_table_info(t.name)) as columns
	from (` + tableNames + `) t`

// Mistake is an error in a statement.
type Mistake struct {
	// Line and Column count from 1, in characters.
	Line, Column int
	// Text is the script's line.
	Text          string
	Message, Hint string
}

// Error implements error.
func (m *Mistake) Error() string {
	text := fmt.Sprintf("line %d, column %d: %s", m.Line, m.Column, m.Message)
	if m.Hint != "" {
		text += "; " + m.Hint
	}
	return text
}

func mistakeAt(script string, offset int, message, hint string) *Mistake {
	before := script[:offset]
	start := strings.LastIndexByte(before, '\n') + 1
	line, _, _ := strings.Cut(script[start:], "\n")
	return &Mistake{
		Line: strings.Count(before, "\n") + 1, Column: utf8.RuneCountInString(before[start:]) + 1,
		Text: line, Message: message, Hint: hint,
	}
}

// mistake points at the first token with a text, or else at the start of the statement.
func (s *statement) mistake(text, message, hint string) *Mistake {
	i := slices.IndexFunc(s.words, func(t token) bool { return t.unquoted() == token{text: text}.unquoted() })
	return mistakeAt(s.script, s.words[max(i, 0)].at, message, hint)
}

// checkWords refuses valid SQL that would break the transaction or compare the wrong things.
func (s *statement) checkWords() error {
	if first := s.words[0]; first.is("begin", "commit", "end", "rollback") {
		return s.mistake(first.text, "all statements are one transaction", "leave out begin, commit and rollback")
	}
	for i := 0; i < len(s.words) && !s.db.cfg.Unchecked; i++ {
		if err := s.checkKinds(i); err != nil {
			return err
		}
	}
	return context.Cause(s.ctx)
}

// checkTableNames refuses a table that would hide a table of the cluster from all later statements.
func (s *statement) checkTableNames() error {
	rows, err := s.db.query(`select name from (select name, type from sqlite_schema union all select name, type from sqlite_temp_schema)
		where type in ('table', 'view') and lower(name) in ('events', 'keys', 'runs')`)
	if err != nil || len(rows) == 0 {
		return err
	}
	name := rows[0][0]
	return s.mistake(name, name+" is a table of the cluster", "give your table another name")
}

// explain adds a place and a hint to an error of SQLite.
func (s *statement) explain(err error) error {
	if s.ctx.Err() != nil {
		return context.Cause(s.ctx)
	}
	own, ok := errors.AsType[*sqlite3.Error](err)
	if !ok || own.Code() != sqlite3.ERROR && own.Code() != sqlite3.CONSTRAINT {
		return s.db.fileError(err)
	}
	message := strings.TrimPrefix(own.Error(), own.Code().Error()+": ")
	message, _, _ = strings.Cut(message, " - should this be") // the hint says more
	kind, name, _ := strings.Cut(message, ": ")
	hint := s.hint(kind, name)
	if own.SQL() != "" || kind == "incomplete input" {
		return mistakeAt(s.script, s.words.end()-len(own.SQL()), message, hint)
	}
	return s.mistake(name, message, hint)
}

// hint takes the parts of SQLite's message before and after the colon.
func (s *statement) hint(kind, name string) string {
	switch {
	case kind == "no such table":
		return "the tables are " + strings.Join(s.db.names(tableNames), ", ")
	case kind == "no such function" && (token{text: name}).is("stddev", "stdev", "std", "variance"):
		return "write stddev_samp or var_samp for a sample, and stddev_pop or var_pop for a population"
	case kind == "no such column" && strings.HasSuffix("."+name, "."+timeOrStamp):
		return "select * leaves out " + timeOrStamp + " of events; name it there, or write coalesce(time, stamp)"
	case kind == "no such column" && (strings.HasSuffix("."+name, "."+runDuration) || strings.HasSuffix("."+name, "."+runState)):
		return "select * leaves out " + runDuration + " and " + runState + " of runs; name them there"
	case kind == "no such function":
		return suggest(name, s.db.names("select distinct name from pragma_function_list"), "this is SQLite's SQL, with functions such as date(time) and datetime('now')")
	case kind == "no such column":
		return s.columnHint(name)
	case kind == "ambiguous column name":
		return "write its table before it, as in events." + name
	case kind == "incomplete input", kind == "unrecognized token":
		return "check that each quote and parenthesis is closed"
	case name == "syntax error":
		return "check this word and the word before it; texts and paths need single quotes"
	case kind == "bad JSON path":
		return "write '$.items[0].sku'; for all elements, join json_each(data->>'items')"
	case kind == "malformed JSON":
		s.isCulprit = isTooDeep
		return "select the rows with JSON first, as in: where json_valid(value)"
	case strings.HasSuffix(kind, "may not be modified"):
		return "SQL only reads the cluster; write to a table of your own"
	}
	return ""
}

func (s *statement) columnHint(name string) string {
	if _, path, ok := strings.Cut(name, "data."); ok {
		return fmt.Sprintf("write data->>'$.%s'", path)
	}
	var columns []string
	for _, table := range s.db.names(tableNames) {
		if s.words.has(strings.ToLower(table)) {
			columns = append(columns, s.db.names("select name from pragma_table_info(?)", table)...)
		}
	}
	bare := strings.Trim(name, `"`)
	if bare != name {
		return suggest(bare, columns, fmt.Sprintf("double quotes name a column; for a text, write '%s'", bare))
	}
	if len(columns) == 0 {
		return "name a table, as in: from events"
	}
	bare = bare[strings.LastIndexByte(bare, '.')+1:]
	if slices.Contains(columns, bare) {
		return "check which table has this column"
	}
	otherwise := "the columns are " + strings.Join(columns, ", ")
	if s.words.has("events") {
		otherwise = fmt.Sprintf("for a value in the data, write data->>'%s'; %s", bare, otherwise)
	}
	return suggest(bare, columns, otherwise)
}

// names returns the first column of a query.
func (db *DB) names(sql string, args ...any) (names []string) {
	rows, _ := db.query(sql, args...) // only a hint depends on it
	for _, row := range rows {
		names = append(names, row[0])
	}
	return names
}

func suggest(typed string, names []string, otherwise string) string {
	nearest := spelling.Nearest(strings.ToLower(typed), names, min(len(typed)/4, 2))
	if len(nearest) == 0 {
		return otherwise
	}
	return "did you mean " + nearest[0] + "?"
}
