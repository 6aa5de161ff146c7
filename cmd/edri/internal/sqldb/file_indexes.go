package sqldb

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/internal/base/warnings"
)

// roundedTables selects the tables with an index that may depend on round: by an expression, a condition or a generated column.
const roundedTables = `select tbl_name from sqlite_schema where type in ('table', 'index')
	group by tbl_name having max(type = 'index') and max(lower(sql) glob '*[^a-z_]round[^a-z_]*')`

// repairIndexes rebuilds indexes that were written with SQLite's own round, whose results differ from this package's.
// A search in such an index misses rows. Another program may write to the file at any time, so no mark in the file can replace the check.
func (db *DB) repairIndexes() error {
	tables, err := db.query(roundedTables)
	if err != nil {
		return err
	}
	for _, row := range tables {
		err := db.repairIndexesOf(row[0])
		if err != nil { // the script still runs, so that it can drop the index
			db.newReporter().Warn(warnings.SQLStaleIndex, fmt.Sprintf("results may be wrong: an index of the table %s may have values from another round function, "+
				"and cannot be rebuilt (%v); remove the cause, or drop the index", row[0], err))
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
