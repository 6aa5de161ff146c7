package sqldb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// SQLite builds an index for a join by itself, but not on a virtual table, and not on an expression. It would read such
// a table again for each outer row. If its plan shows that, the statement gets two kinds of additions, which change no result.
//
// A hint follows an equality. It is always true, and tells the cursor which value the join looks for (lookups.go):
//
//	on p.data->>'order' = o.id   and p.data match edri_key(0, 0, o.id)
//
// A fence keeps SQLite from merging a view or subquery into the join. SQLite then stores its rows, and indexes their columns.
// Unlike "as materialized", it computes only the columns that the statement uses, so the others cannot fail:
//
//	join (select * from payments limit -1 offset 0) p

const (
	keyFunction = "edri_key"
	fenceStart  = "(select * from "
	fenceEnd    = " limit -1 offset 0)"
)

// queryPlan has the facts of EXPLAIN QUERY PLAN that matter for joins.
type queryPlan struct {
	rereads int // the wide reads of the cluster that happen for each row of an outer loop
	indexes int // that SQLite builds
	bounds  int // the conditions that keep rows out of the reads
	lines   []string
}

// joinPlanner makes these additions to one statement.
type joinPlanner struct {
	db         *DB
	keyQueries []keyQuery // by the numbers in the hints
}

// speedUpJoins returns the statement's SQL with these additions.
func (j *joinPlanner) speedUpJoins(sql string, comparisons []flow.Comparison) string {
	plan, ok := j.planOf(sql)
	if !ok || plan.rereads == 0 {
		return sql
	}
	hinted := j.addHints(sql, comparisons)
	if better, ok := j.planOf(hinted); ok && better.rereads < plan.rereads && !j.storesAdditions(hinted) {
		sql, plan = hinted, better
	}
	return j.dropUnusedHints(j.addFences(sql, plan))
}

// dropUnusedHints removes the hints without which the plan is the same. An equality gets a hint for each side, but only the
// inner table looks rows up. SQLite would compute the other hint for each pair of rows that match.
func (j *joinPlanner) dropUnusedHints(sql string, plan queryPlan) string {
	for _, query := range j.keyQueries[:min(len(j.keyQueries), maxTrials)] {
		trial := strings.Replace(sql, query.hints, " ", 1)
		if without, ok := j.planOf(trial); ok && slices.Equal(without.lines, plan.lines) {
			sql = trial
		}
	}
	return sql
}

func (j *joinPlanner) planOf(sql string) (plan queryPlan, ok bool) {
	rows, err := j.db.query("explain query plan " + sql)
	repeats := map[string]bool{} // by the id of a line: its next child runs many times
	for _, row := range rows {
		id, parent, detail := row[0], row[1], row[3]
		plan.lines = append(plan.lines, detail)
		word, _, _ := strings.Cut(detail, " ")
		repeats[id] = word == "CORRELATED" || repeats[parent] && !slices.Contains([]string{"MATERIALIZE", "SCALAR", "LIST"}, word)
		if name, ok := strings.CutPrefix(detail, "CO-ROUTINE "); ok && fillsIndex(rows, parent, name) {
			repeats[id] = false
		}
		if repeats[parent] && strings.Contains(detail, wideRead) {
			plan.rereads++
		}
		plan.bounds += strings.Count(detail, boundedRead)
		if strings.Contains(detail, " USING AUTOMATIC ") {
			plan.indexes++
		}
		if word == "SCAN" || word == "SEARCH" || word == "MULTI-INDEX" {
			repeats[parent] = true
		}
	}
	return plan, err == nil
}

// fillsIndex reports whether a plan reads a subquery only to build an index, which happens once.
func fillsIndex(plan [][]string, parent, name string) bool {
	return slices.ContainsFunc(plan, func(row []string) bool {
		return row[1] == parent && strings.HasPrefix(row[3], "SEARCH "+name+" USING AUTOMATIC ")
	})
}

// gainsByFence reports whether an index has replaced a repeated read. No outer condition passes a fence, so the fence
// must cost no bound. The read could otherwise meet deleted events or bad values that the statement has left out.
func (before queryPlan) gainsByFence(after queryPlan) bool {
	return after.rereads < before.rereads && after.indexes > before.indexes && after.bounds >= before.bounds
}

// storesAdditions reports whether an addition would become a part of a column's name in a new table.
func (j *joinPlanner) storesAdditions(sql string) bool {
	code, _ := j.db.bytecode(sql)
	return slices.ContainsFunc(code, func(in flow.Instruction) bool {
		return in.Op == "String8" && (strings.Contains(in.P4, keyFunction) || strings.Contains(in.P4, fenceEnd))
	})
}

func (j *joinPlanner) addHints(sql string, comparisons []flow.Comparison) string {
	for _, c := range comparisons {
		if c.Relation == flow.Equal && !slices.Contains(keyCollations, c.Collation) {
			return sql
		}
	}
	statements, _ := split(sql)
	for _, sides := range slices.Backward(statements[0].equalities()) {
		end := sides[1].end()
		sql = sql[:end] + j.hintsFor(sql, sides[0], sides[1]) + j.hintsFor(sql, sides[1], sides[0]) + sql[end:]
	}
	return sql
}

// equalities returns the two sides of each condition "a = b" that a hint may follow, in the order of their ends.
func (ts tokens) equalities() (list [][2]tokens) {
	inBetween := false // the next "and" belongs to a "between"
	for i, t := range ts {
		begins := t.is("on", "where", "or") || t.is("and") && !inBetween
		inBetween = t.is("between") || inBetween && !t.is("and")
		for start := i + 1; begins; start++ {
			middle := ts.endOfOperand(start)
			if end := ts.endOfOperand(middle + 1); ts.get(middle).is("=", "==") && ts.endsCondition(end) {
				if left, right := ts[start:middle], ts[middle+1:end]; left.isPlain() && right.isPlain() {
					list = append(list, [2]tokens{left, right})
				}
			}
			begins = ts.get(start).is("(")
		}
	}
	return list
}

func (ts tokens) endsCondition(i int) bool {
	return i == len(ts) || ts.get(i).is(")", ",", "and", "or", "join", "left", "right", "full", "inner", "cross", "natural",
		"where", "group", "having", "window", "order", "limit", "union", "except", "intersect", "on", "returning")
}

// isPlain reports whether an expression gives the same value each time, and without the types and collations of its columns.
func (ts tokens) isPlain() bool {
	return !slices.ContainsFunc(ts, func(t token) bool {
		isParameter := strings.IndexAny(t.text, ":@$?") == 0
		return isParameter || t.compares() || t.is("select", "not", "case", "in", "is", "and", "or", "collate", "random", "randomblob")
	})
}

// hintsFor returns the hints with which the table of one side can look the other side up, one for each column of the
// first side. It returns "" unless that side depends on exactly one table, and the other side varies.
func (j *joinPlanner) hintsFor(sql string, own, other tokens) (hints string) {
	text := func(ts tokens) string { return sql[ts[0].at:ts.end()] }
	columns := own.columns()
	if len(columns) == 0 || len(other.columns()) == 0 {
		return ""
	}
	var parameters []string
	for i, column := range columns {
		parameters = append(parameters, fmt.Sprintf("?%d as %s", i+1, column[len(column)-1].text))
		hints += fmt.Sprintf(" and %s match %s(%d, %d, %s) ", text(column), keyFunction, len(j.keyQueries), i, text(other))
	}
	query := fmt.Sprintf("select %s from (select %s) %s", text(own), strings.Join(parameters, ", "), columns[0][0].text)
	code, err := j.db.bytecode(query)
	if err != nil || slices.ContainsFunc(code, func(in flow.Instruction) bool { return in.Op == "AggStep" }) {
		return ""
	}
	j.keyQueries = append(j.keyQueries, keyQuery{query, len(columns), hints})
	return hints
}

// columns returns the names of values in an expression, each with its table if that is written.
func (ts tokens) columns() (list []tokens) {
	for i := 0; i < len(ts); i++ {
		switch {
		case !ts[i].isName() || ts.get(i-1).is("as") || ts.get(i+1).is("("):
		case ts.get(i + 1).is("."):
			list = append(list, ts[i:min(i+3, len(ts))])
			i += 2
		default:
			list = append(list, ts[i:i+1])
		}
	}
	return list
}

func (t token) isName() bool {
	return strings.IndexAny(t.text, "'0123456789()+-*/%|&~.,") != 0 && !t.is("null", "true", "false", "as")
}

// addFences tries each view and subquery, and keeps the fences by which the plan gains.
func (j *joinPlanner) addFences(sql string, plan queryPlan) (string, queryPlan) {
	statements, _ := split(sql)
	tables := statements[0].fenceable()
	tail := len(sql) // the text before this offset has no fence
	for _, table := range slices.Backward(tables[:min(len(tables), maxTrials)]) {
		if plan.rereads == 0 || table.end() > tail {
			continue
		}
		name := sql[table[0].at:table.end()]
		aliases := []string{""}
		if len(table) == 1 {
			aliases = []string{" " + name, ""} // the first is a syntax error if the table has an alias
		}
		for _, alias := range aliases {
			trial := sql[:table[0].at] + fenceStart + name + fenceEnd + alias + sql[table.end():]
			if better, ok := j.planOf(trial); ok && plan.gainsByFence(better) && !j.storesAdditions(trial) {
				sql, plan, tail = trial, better, table[0].at
				break
			}
		}
	}
	return sql, plan
}

// fenceable returns the subqueries, and the names that may be views, in the places of tables.
func (ts tokens) fenceable() (tables []tokens) {
	for i, t := range ts {
		if !ts.get(i-1).is("from", "join", ",") || !ts[:i].has("from") {
			continue
		}
		end := i + 1
		if t.is("(") {
			end = min(ts.closing(i)+1, len(ts))
		}
		isSubquery := t.is("(") && ts.get(i+1).is("select", "with")
		isView := t.isName() && !ts.get(end).is("(", ".") && !token{text: t.unquoted()}.is("events", "keys", "runs")
		if isSubquery || isView {
			tables = append(tables, ts[i:end])
		}
	}
	return tables
}
