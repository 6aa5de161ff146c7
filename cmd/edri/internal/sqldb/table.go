package sqldb

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"
)

// The declared types of columns.
const (
	integerType = "integer"
	realType    = "real"
	textType    = "text"
	jsonType    = "json text"
	timeType    = "text collate " + timeCollation
	// hidden comes before the type of a column that * leaves out.
	hidden = "hidden "
)

// filterColumn is the hidden column that takes the argument of events('...') and runs('...').
// It must be the first hidden column.
const filterColumn = "_filter"

// callCostRows is the cost of one call to the cluster for SQLite's planner.
const callCostRows = 200

// unindexed is the least share of an = for which the node examines all rows.
const unindexed = 0.5

// narrowShare is the largest share of an = that selects so few rows that a join may ask the node for each outer row.
const narrowShare = 1e-3

// wideRead ends the plan of a read that neither a hint nor a narrow condition ties to an outer row.
const wideRead = "edri_wide"

// boundedRead follows the conditions of a plan, once for each condition that a fence must not hold back (joins.go).
const boundedRead = "edri_bound"

// keyedRead ends a condition of a plan that serves as its own hint: an = on an indexed name that may differ for each read.
const keyedRead = " edri_keyed"

// table is a virtual table whose rows come from the cluster.
type table[R any] struct {
	db      *DB
	name    string
	columns []column[R]
	// SQLite unites the parts of an "or" by the row's identity, which is rowID or else primaryKey.
	rowID      func(*R) int64
	primaryKey string
	ordered    bool    // read can return the rows in both orders of the first column
	size       float64 // a guess at the number of rows
	// excerpted names the column for which SQLite may get an excerpt (excerpts.go).
	excerpted string
	// bytes returns the size of a row's large values.
	bytes func(*R) int
	// clone copies a row that shares its memory with other rows. Nil: no row does.
	clone func(R) R
	// shares has the conditions that read wants, such as "type =", with a guess at the share of the rows that remain.
	// "stamp range" stands for <, <=, > and >=.
	shares map[string]float64
	// keeps reports whether kept rows may answer an = on an indexed column in place of the node. Nil: never.
	keeps func(s *statement, column, name string) bool
	// read returns at least the selected rows.
	read func(*statement, selection) reader[R]
}

// reader is an open read, with the functions of iter.Pull2.
type reader[R any] struct {
	next func() (R, error, bool)
	stop func()
}

// pulled makes a table's read of a sequence of rows.
func pulled[R any](rows func(*statement, selection) iter.Seq2[R, error]) func(*statement, selection) reader[R] {
	return func(s *statement, chosen selection) reader[R] {
		next, stop := iter.Pull2(rows(s, chosen))
		return reader[R]{next, stop}
	}
}

type column[R any] struct {
	name, declared string
	// value returns a time.Time, a *rawName, a *rawText, or a type that bind knows.
	value func(*R) any
}

// selection describes one read of a table.
type selection struct {
	conditions []condition
	filter     string
	reverse    bool
	// whole makes a read fail if any event that it selects may be deleted, as a read of one stream does.
	whole bool
}

// condition compares a column with an int64, a float64, a string or a []byte; a time column with a time.Time.
// The operator "in" has a []string.
type condition struct {
	column, operator string
	value            any
}

// text returns the text that a column must equal, or for "glob" begin with.
func (c condition) text() (text string, ok bool) {
	text, ok = c.value.(string)
	if c.operator == "glob" {
		text = text[:strings.IndexAny(text+"*", "*?[\x00\ufffd")]
	}
	return text, ok
}

func (c condition) equals(other condition) bool {
	if c.column != other.column || c.operator != other.operator {
		return false
	}
	if text, ok := c.value.(string); ok {
		return other.value == text
	}
	return reflect.DeepEqual(c.value, other.value)
}

// isStart reports whether a condition gives a read of events its first position or stamp.
func (c condition) isStart() bool {
	return (c.column == "position" || c.column == "stamp") && c.operator[0] != '<'
}

func (t *table[R]) register(db *DB) error {
	t.db = db
	var parts []string
	for _, c := range t.columns {
		parts = append(parts, fmt.Sprintf("%q %s", c.name, c.declared))
		db.columns[t.name] = append(db.columns[t.name], source{
			name: t.name + "." + c.name, ownTimes: c.isTime(), isTimeColumn: c.isTime(), isEventTime: c.name == "time",
			isJSON: c.declared == jsonType || c.name == "value",
		})
	}
	end := ")"
	if t.primaryKey != "" {
		end = ", primary key (" + t.primaryKey + ")) without rowid"
	}
	return db.conn.CreateModule(t.name, nil, func(conn *sqlite3.Conn, _, _, _ string, _ ...string) (*table[R], error) {
		if err := conn.DeclareVTab("create table x(" + strings.Join(parts, ", ") + end); err != nil {
			return nil, err
		}
		return t, conn.VTabConfig(sqlite3.VTAB_INNOCUOUS) // views may use it
	})
}

// BestIndex implements sqlite3.VTab. The plan's text lists the conditions, and its number is 1 for a reverse read.
func (t *table[R]) BestIndex(info *sqlite3.IndexInfo) error {
	var plan, bounds []string
	rows := t.size
	wide := true
	filter := t.indexOf(filterColumn)
	needsFilter := filter >= 0 && info.ColumnsUsed&(1<<filter) != 0
	hinted := slices.ContainsFunc(info.Constraint, func(c sqlite3.IndexConstraint) bool { return c.Usable && c.Op == sqlite3.INDEX_CONSTRAINT_MATCH })
	for i, c := range info.Constraint {
		if !c.Usable || c.Column < 0 {
			continue
		}
		operator, kind := operatorOf(c.Op)
		if c.Column == filter {
			if operator != "=" {
				continue
			}
			plan = append(plan, filterColumn+" =")
			needsFilter = false
			rows /= 2
		} else if operator == "match" {
			plan = append(plan, t.columns[c.Column].name+" match")
			info.ConstraintUsage[i].Omit = true // a hint is always true
			rows *= narrowShare
			wide = false
		} else {
			column := t.columns[c.Column]
			share := t.shares[column.name+" "+kind]
			if share == 0 && kind != "" && kind != "glob" && column.isTime() {
				share = 1 // the cursor refuses a wrong time, even if there are no rows
			}
			if share == 0 || !strings.EqualFold(info.Collation(i), column.collation()) {
				continue
			}
			if info.In(i, -1) && t.db.current.words.collatesList() { // SQLite reports only the column's collation
				continue
			}
			if share >= unindexed && info.In(i, -1) { // SQLite would read the table for each value of the list
				if t.shares[column.name+" in"] == 0 {
					continue
				}
				info.In(i, 1)
				operator = "in"
			}
			plan = append(plan, column.name+" "+operator)
			rows *= share
			_, err := info.RHSValue(i)
			varies := err != nil && !info.In(i, -1)
			if varies && share <= narrowShare {
				wide = false
			}
			if (varies || info.In(i, -1) && !hinted) && share <= narrowShare && column.declared == textType {
				plan[len(plan)-1] += keyedRead
			}
			if share < 1 && !(varies && t.lacksIndex(condition{column: column.name, operator: operator})) {
				bounds = append(bounds, boundedRead)
			}
		}
		info.ConstraintUsage[i].ArgvIndex = len(plan)
	}
	if needsFilter {
		return sqlite3.CONSTRAINT // SQLite tries another plan
	}
	if wide {
		plan = append(plan, wideRead)
	}
	info.IdxStr = strings.Join(append(plan, bounds...), ",")
	info.EstimatedRows = int64(rows) + 1
	info.EstimatedCost = rows + callCostRows
	if len(info.OrderBy) == 1 && t.ordered && info.OrderBy[0].Column == 0 {
		info.OrderByConsumed = true
		if info.OrderBy[0].Desc {
			info.IdxNum = 1
		}
	}
	return nil
}

// Open implements sqlite3.VTab.
func (t *table[R]) Open() (sqlite3.VTabCursor, error) {
	c := &cursor[R]{table: t, statement: t.db.current, values: make([]any, len(t.columns))}
	c.texts = make([]rawText, len(t.columns))
	for _, column := range t.db.columns[t.name] {
		c.sources = append(c.sources, c.statement.sources.live[column.name])
	}
	return c, nil
}

func (t *table[R]) indexOf(name string) int {
	return slices.IndexFunc(t.columns, func(c column[R]) bool { return c.name == name })
}

// lacksIndex reports whether the node examines all rows for a condition.
func (t *table[R]) lacksIndex(c condition) bool {
	return c.operator == "in" || c.operator == "=" && (t.shares[c.column+" ="] >= unindexed || t.shares[c.column+" ="] == 0)
}

func (t *table[R]) isTime(name string) bool {
	return slices.ContainsFunc(t.columns, func(c column[R]) bool { return c.name == name && c.isTime() })
}

func (c column[R]) isTime() bool { return strings.HasSuffix(c.declared, timeType) }

func (c column[R]) collation() string {
	if c.isTime() {
		return timeCollation
	}
	return "binary"
}

// operatorOf returns an operator's text, and its name in table.shares.
func operatorOf(op sqlite3.IndexConstraintOp) (operator, kind string) {
	switch op {
	case sqlite3.INDEX_CONSTRAINT_EQ:
		return "=", "="
	case sqlite3.INDEX_CONSTRAINT_GLOB:
		return "glob", "glob"
	case sqlite3.INDEX_CONSTRAINT_MATCH:
		return "match", ""
	case sqlite3.INDEX_CONSTRAINT_GT:
		return ">", "range"
	case sqlite3.INDEX_CONSTRAINT_GE:
		return ">=", "range"
	case sqlite3.INDEX_CONSTRAINT_LT:
		return "<", "range"
	case sqlite3.INDEX_CONSTRAINT_LE:
		return "<=", "range"
	}
	return "", ""
}
