package sqldb

import (
	"fmt"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

const (
	// firstRows is how many values of a stored column are examined before a statement runs.
	firstRows = 200
	// minStepsPerRow is the least number of instructions that SQLite needs to read and use a value.
	minStepsPerRow = 3
)

// storedColumn is a column of one of the caller's tables. SQLite reads it without a hook, so a second query fetches examples.
type storedColumn struct {
	source
	query string // selects the values as v; empty if the column has no name
}

func (s *sources) storedColumn(o *flow.Origin) *storedColumn {
	key := [3]int{o.Database, o.Root, o.Column}
	if known := s.stored[key]; known != nil {
		return known
	}
	c := &storedColumn{source: source{zone: s.db.zone}}
	s.stored[key] = c
	quote := sqlite3.QuoteIdentifier
	schema := s.db.conn.DBName(o.Database)
	rows, _ := s.db.query("select name, tbl_name from "+quote(schema)+".sqlite_schema where rootpage = ?", o.Root)
	if len(rows) == 0 {
		return c
	}
	table := rows[0][1]
	ofTable := s.db.names("select name from pragma_table_xinfo(?, ?) where hidden != 2", table, schema) // 2: not stored
	columns := s.db.names("select name from pragma_index_xinfo(?, ?)", rows[0][0], schema)
	if len(columns) == 0 {
		columns = ofTable
	}
	if o.Column >= len(columns) || columns[o.Column] == "" {
		return c
	}
	name := columns[o.Column]
	c.name = table + "." + name
	c.isEventTime = name == "time" && slices.Contains(ofTable, "stamp")
	c.query = fmt.Sprintf("select %s as v from %s.%s", quote(name), quote(schema), quote(table))
	s.db.feed(&c.source, fmt.Sprintf("%s where %s is not null limit %d", c.query, quote(name), firstRows))
	c.ownTimes = len(c.examples) > 0 && !slices.ContainsFunc(c.examples, func(e example) bool { return !s.db.zone.writes(e) })
	return c
}

// readStoredColumns examines as many rows as a statement can have read in its steps. A lookup in a large table stays quick.
func (s *sources) readStoredColumns(steps int) {
	for _, c := range s.stored {
		if c.query == "" {
			continue
		}
		query := fmt.Sprintf("select v from (%s limit %d)", c.query, max(steps/minStepsPerRow, firstRows))
		if slices.ContainsFunc(c.examples, func(e example) bool { return e.kind == numberKind }) {
			query += " where v >= ''" // only texts, which are greater than all numbers
		}
		s.db.feed(&c.source, query)
	}
}
