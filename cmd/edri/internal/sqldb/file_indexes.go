package sqldb

import (
	"fmt"
	"strings"
)

// roundedTables selects the tables with an index that may depend on round: by an expression, a condition or a generated column.
const roundedTables = `select tbl_name from sqlite_schema where type in ('table', 'index')
	group by tbl_name having max(type = 'index') and max(lower(sql) glob '*[^a-z_]round[^a-z_]*')`

// repairIndexes rebuilds indexes that were written with SQLite's own round, whose results differ from this package's.
// A search in such an index misses rows. Another program may write to the file at any time, so no mark in the file can replace the check.
// If mayMiss is true, an index that cannot be rebuilt is no error.
func (db *DB) repairIndexes(mayMiss bool) error {
	tables, err := db.query(roundedTables)
	if err != nil {
		return err
	}
	for _, row := range tables {
		err := db.repairIndexesOf(row[0])
		if err != nil && !mayMiss {
			return fmt.Errorf("an index of the table %s has values from another round function, and cannot be rebuilt (%v); "+
				"drop the index, or add --unchecked to remove the cause", row[0], err)
		}
	}
	return nil
}

func (db *DB) repairIndexesOf(table string) error {
	name := `"` + strings.ReplaceAll(table, `"`, `""`) + `"`
	findings, err := db.query("pragma main.integrity_check(" + name + ")")
	if err != nil || findings[0][0] == "ok" {
		return err
	}
	return db.conn.Exec("reindex main." + name)
}
