package sqldb

import (
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"
)

// adaptToZone returns a statement's SQL with the differences joined. The select of a new view also gets its collations,
// since the statements that read the view cannot change its text. No addition becomes a part of a new column's name.
func (s *statement) adaptToZone(sql string) string {
	start := s.words.definition()
	if s.db.zone.isUTC() || start < 0 {
		return s.joinDifferences(sql)
	}
	head, query := s.script[s.words[0].at:s.words[start].at], s.script[s.words[start].at:s.words.end()]
	code, err := s.db.bytecode(query)
	if err != nil { // a view may name a table that does not exist yet
		return s.joinDifferences(sql)
	}
	adapted, _ := s.collator().collate(query, s.collator().usesOf(code))
	adapted = s.joinDifferences(adapted)
	if names := s.columnList(query); names != s.columnList(adapted) {
		adapted = "with edri_rows(" + names + ") as (" + adapted + ") select * from edri_rows"
	}
	return head + adapted
}

// definition returns the index at which the select of a new view or table begins, or -1.
func (ts tokens) definition() int {
	kind := ts.get(1)
	if kind.is("temp", "temporary") {
		kind = ts.get(2)
	}
	as := slices.IndexFunc(ts, func(t token) bool { return t.is("as") })
	if !ts[0].is("create") || !kind.is("view", "table") || !ts.get(as+1).is("select", "with", "values") {
		return -1
	}
	return as + 1
}

// columnList returns the names that a view or a table takes from a query.
func (s *statement) columnList(query string) string {
	columns, _ := s.describe("select * from (" + query + ")") // the query has been compiled before
	var names []string
	for _, c := range columns {
		names = append(names, sqlite3.QuoteIdentifier(c.Name))
	}
	return strings.Join(names, ", ")
}
