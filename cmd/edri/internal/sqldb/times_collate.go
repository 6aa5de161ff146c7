package sqldb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// SQLite takes a comparison's collation from its left column. A copy of a time column has none, and neither has
// max(time). So the statement gets "collate" before each operator that would compare such a time as text.

// maxTrials bounds the operators that are tried in one statement. Further comparisons are refused if they go wrong.
const maxTrials = 200

const collateClause = " collate " + timeOrTextCollation + " "

// timeCollator adds the collation of times to a statement's SQL.
type timeCollator struct {
	db      *DB
	sources *sources
	orders  int // how often the statement and its views have the word "order"
}

func (s *statement) collator() timeCollator {
	return timeCollator{s.db, &s.sources, s.withViews.count("order")}
}

func (tc timeCollator) usesOf(code []flow.Instruction) flow.Uses {
	return flow.Analyze(code, tc.orders)
}

// storesCollation reports whether an instruction writes the collation to the file's schema, where other programs would
// fail on it. A database in a zone has no file.
func (tc timeCollator) storesCollation(in flow.Instruction) bool {
	return tc.db.zone.isUTC() && strings.Contains(in.P4, collateClause)
}

// displaces reports whether an addition in a zone takes the place of a collation for words. SQLite passes a written
// collation on, for example from the condition of a "case" to a comparison of its result.
func (tc timeCollator) displaces(before, after flow.Uses) bool {
	count := func(uses flow.Uses) (n int) {
		for _, c := range uses.Comparisons {
			if c.Collation == "nocase" || c.Collation == "rtrim" {
				n++
			}
		}
		return n
	}
	return !tc.db.zone.isUTC() && count(after) < count(before)
}

// collate returns a statement's SQL with these additions, and the uses of that SQL.
func (tc timeCollator) collate(sql string, uses flow.Uses) (string, flow.Uses) {
	for _, add := range []func(string, flow.Uses) string{tc.collateTimes, tc.collateArms, tc.collateSorts} {
		if collated := add(sql, uses); collated != sql {
			if code, err := tc.db.bytecode(collated); err == nil {
				sql, uses = collated, tc.usesOf(code)
			}
		}
	}
	return sql, uses
}

// collateTimes adds the collation to operators. Bytecode does not tell an operator's place in the
// text, so it tries each operator, and looks at which comparison gets the collation.
func (tc timeCollator) collateTimes(sql string, uses flow.Uses) string {
	wanted := map[[2]string]bool{}
	for _, c := range uses.Comparisons {
		if c.Collation == "" && c.Relation != flow.Matched {
			for _, pair := range tc.unlikeTimes(c) {
				wanted[pair] = true
			}
		}
	}
	if len(wanted) == 0 {
		return sql
	}
	isWanted := func(c flow.Comparison) bool {
		return c.Collation == timeOrTextCollation && slices.ContainsFunc(tc.unlikeTimes(c), func(pair [2]string) bool { return wanted[pair] })
	}
	collated := sql
	statements, _ := split(sql)
	places := statements[0].comparisons()
	for _, at := range slices.Backward(places[:min(len(places), maxTrials)]) {
		code, err := tc.db.bytecode(sql[:at] + collateClause + sql[at:])
		if err != nil || slices.ContainsFunc(code, tc.storesCollation) {
			continue
		}
		if after := tc.usesOf(code); slices.ContainsFunc(after.Comparisons, isWanted) && !tc.displaces(uses, after) {
			collated = collated[:at] + collateClause + collated[at:]
		}
	}
	return collated
}

// collateArms adds the collation to the result columns in which union, intersect or except would match a time as text.
func (tc timeCollator) collateArms(sql string, uses flow.Uses) string {
	countWrong := func(uses flow.Uses) (n int) {
		for _, c := range uses.Comparisons {
			if c.Relation == flow.Matched && c.Collation == "" && len(tc.unlikeTimes(c)) > 0 {
				n++
			}
		}
		return n
	}
	wrong := countWrong(uses)
	if wrong == 0 {
		return sql
	}
	statements, _ := split(sql)
	words := statements[0]
	var ends tokens // the tokens that may follow a result's expression
	for i, t := range words {
		if i > 0 && t.is(",", "as", "from", "union", "intersect", "except") {
			ends = append(ends, words[i-1], t) // the first may be an alias without "as"
		}
	}
	for _, end := range slices.Backward(ends[:min(len(ends), maxTrials)]) {
		trial := sql[:end.at] + collateClause + sql[end.at:]
		code, err := tc.db.bytecode(trial)
		if err != nil || slices.ContainsFunc(code, tc.storesCollation) {
			continue
		}
		if left := countWrong(flow.Analyze(code, 0)); left < wrong {
			sql, wrong = trial, left
		}
	}
	return sql
}

// collateSorts adds the collation to the terms of "order by", min and max that would sort a zone's times as text.
// That is right, except in an hour that the clock repeats.
func (tc timeCollator) collateSorts(sql string, uses flow.Uses) string {
	count := func(uses flow.Uses, collation string) (n int) {
		for _, c := range uses.Comparisons {
			if c.Relation == flow.Sorted && c.Collation == collation && slices.ContainsFunc(c.Left, tc.mayRepeat) {
				n++
			}
		}
		return n
	}
	if count(uses, "") == 0 {
		return sql
	}
	collated := sql
	statements, _ := split(sql)
	ends := statements[0].sortTerms()
	for _, end := range slices.Backward(ends[:min(len(ends), maxTrials)]) {
		// Each term is tried alone, because equal calls of max share one comparison.
		code, err := tc.db.bytecode(sql[:end] + collateClause + sql[end:])
		if err != nil {
			continue
		}
		after := tc.usesOf(code)
		gains := count(after, timeOrTextCollation) > count(uses, timeOrTextCollation)
		if gains && count(after, timeCollation) >= count(uses, timeCollation) && !tc.displaces(uses, after) {
			collated = collated[:end] + collateClause + collated[end:]
		}
	}
	return collated
}

// sortTerms returns the offsets at which a term of "order by", or an argument of min or max, may end.
func (ts tokens) sortTerms() (ends []int) {
	sorts := []bool{false} // for each open parenthesis
	for i := range len(ts) + 1 {
		t, top := ts.get(i), len(sorts)-1
		endsTerm := i == len(ts) || t.is(",", ")", "asc", "desc", "nulls", "limit", "rows", "range", "groups", "on", "returning")
		if sorts[top] && endsTerm && !ts.get(i-2).is("collate") {
			ends = append(ends, ts[:i].end())
		}
		switch {
		case t.is("("):
			sorts = append(sorts, ts.get(i-1).is("min", "max"))
		case t.is(")") && top > 0:
			sorts = sorts[:top]
		case t.is("order"):
			sorts[top] = true
		}
	}
	return ends
}

// mayRepeat reports whether an input shows the clock of a zone, and so may have a time with an offset among its times.
func (tc timeCollator) mayRepeat(in flow.Input) bool {
	return !tc.db.zone.isUTC() && (in.Name == "datetime" || tc.hasOwnTimes(in))
}

// unlikeTimes returns the names of the inputs where a comparison has a time in timeLayout, and a value that may have another form.
// In a zone, a time of the same form may be in the other pass of a repeated hour.
func (tc timeCollator) unlikeTimes(c flow.Comparison) (pairs [][2]string) {
	add := func(times, others flow.Operand, datesFit bool) {
		for _, own := range times {
			repeats := c.Relation == flow.Less && tc.mayRepeat(own)
			if !repeats && !tc.hasOwnTimes(own) {
				continue
			}
			for _, other := range others {
				text, _ := other.Value.(string)
				f := formOf(text)
				isDate := f.isDate() || other.Name == "date" || other.Name == "current_date"
				sameForm := tc.hasOwnTimes(other) || f.isOwnTime()
				fits := sameForm && !repeats || datesFit && isDate || other.Kind == flow.Constant && f.kind != timeKind
				if !fits {
					pairs = append(pairs, [2]string{tc.sources.nameOf(own), tc.sources.nameOf(other)})
				}
			}
		}
	}
	if c.Relation == flow.Equal || c.Relation == flow.Less || c.Relation == flow.Matched {
		add(c.Left, c.Right, c.Relation == flow.Less) // "time < DATE" is right as text, and can use an index
		add(c.Right, c.Left, false)
	}
	return pairs
}

func (tc timeCollator) hasOwnTimes(in flow.Input) bool {
	if from := tc.sources.observed(in.Origin); from != nil {
		return from.ownTimes
	}
	addsZeros := func(arg flow.Input) bool { return strings.HasPrefix(strings.ToLower(fmt.Sprint(arg.Value)), "subsec") }
	return in.Name == "current_timestamp" || in.Name == "datetime" && !slices.ContainsFunc(slices.Concat(in.Args...), addsZeros)
}

// comparisons returns the offsets of the operators that may compare, unless the statement gives them a collation.
func (ts tokens) comparisons() (offsets []int) {
	for i, t := range ts {
		if !t.compares() && !t.is("in", "is") || ts.get(i-2).is("collate") || ts.get(i+2).is("collate") {
			continue
		}
		if ts.get(i - 1).is("not") {
			t = ts[i-1]
		}
		offsets = append(offsets, t.at)
	}
	return offsets
}
