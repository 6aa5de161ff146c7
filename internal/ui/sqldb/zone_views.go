package sqldb

import (
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"
)

// adaptToZone returns a statement's SQL with the differences joined. The select of a new view also gets its collations,
// since the statements that read the view cannot change its text.
func (s *statement) adaptToZone(sql string) string {
	if s.db.zone.isUTC() {
		return sql
	}
	statements, _ := split(sql)
	ts := statements[0]
	as := slices.IndexFunc(ts, func(t token) bool { return t.is("as") })
	if !ts[0].is("create") || as < 0 || !ts[1:min(3, as)].has("view") {
		return joinDifferences(sql)
	}
	head, query := sql[:ts[:as].end()], sql[ts[as+1].at:]
	code, err := s.db.bytecode(query)
	if err != nil { // a view may name a table that does not exist yet
		return joinDifferences(sql)
	}
	adapted, _ := s.collate(query, s.usesOf(code))
	adapted = joinDifferences(adapted)
	if adapted != query && !ts[as-1].is(")") {
		head += s.columnList(query)
	}
	return head + " as " + adapted
}

// columnList returns the names of a query's columns in parentheses, so that no addition becomes a part of a name.
func (s *statement) columnList(query string) string {
	columns, err := s.describe(query)
	if err != nil {
		return ""
	}
	var names []string
	for _, c := range columns {
		names = append(names, sqlite3.QuoteIdentifier(c.Name))
	}
	return "(" + strings.Join(names, ", ") + ")"
}
