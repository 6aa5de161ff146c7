package sqldb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/ui/sqldb/flow"
)

// SQLite takes a comparison's collation from its left column. A copy of a time column has none, and neither has
// max(time). So the statement gets "collate" before each operator that would compare such a time as text.

// maxTrials bounds the operators that are tried in one statement. Further comparisons get a warning if they go wrong.
const maxTrials = 200

const collateClause = " collate " + timeOrTextCollation + " "

// storesCollation reports whether an instruction writes the collation to the file's schema, where other programs would fail on it.
func storesCollation(in flow.Instruction) bool { return strings.Contains(in.P4, collateClause) }

// collateTimes returns the statement's SQL with these additions. Bytecode does not tell an operator's place in the
// text, so it tries each operator, and looks at which comparison gets the collation.
func (s *statement) collateTimes(sql string) string {
	wanted := map[[2]string]bool{}
	for _, c := range s.uses.Comparisons {
		if c.Collation == "" && c.Relation != flow.Matched {
			for _, pair := range s.unlikeTimes(c) {
				wanted[pair] = true
			}
		}
	}
	if len(wanted) == 0 {
		return sql
	}
	isWanted := func(c flow.Comparison) bool {
		return c.Collation == timeOrTextCollation && slices.ContainsFunc(s.unlikeTimes(c), func(pair [2]string) bool { return wanted[pair] })
	}
	collated := sql
	places := s.words.comparisons()
	for _, at := range slices.Backward(places[:min(len(places), maxTrials)]) {
		at -= s.words[0].at
		code, err := s.db.bytecode(sql[:at] + collateClause + sql[at:])
		if err == nil && !slices.ContainsFunc(code, storesCollation) && slices.ContainsFunc(flow.Analyze(code, 0).Comparisons, isWanted) {
			collated = collated[:at] + collateClause + collated[at:]
		}
	}
	return collated
}

// collateArms adds the collation to the result columns in which union, intersect or except would match a time as text.
func (s *statement) collateArms(sql string) string {
	countWrong := func(uses flow.Uses) (n int) {
		for _, c := range uses.Comparisons {
			if c.Relation == flow.Matched && c.Collation == "" && len(s.unlikeTimes(c)) > 0 {
				n++
			}
		}
		return n
	}
	wrong := countWrong(s.uses)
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
		code, err := s.db.bytecode(trial)
		if err != nil || slices.ContainsFunc(code, storesCollation) {
			continue
		}
		if left := countWrong(flow.Analyze(code, 0)); left < wrong {
			sql, wrong = trial, left
		}
	}
	return sql
}

// collateSorts adds the collation where a statement sorts by timeOrStamp, because SQLite drops the collation of a hidden
// column. Its texts sort rightly without it, except in an hour that the zone's clock repeats.
func (s *statement) collateSorts(sql string) string {
	if s.db.zone.isUTC() {
		return sql
	}
	statements, _ := split(sql)
	ts := statements[0]
	for i, t := range slices.Backward(ts) {
		before := i - 1
		if ts.get(before).is(".") {
			before -= 2
		}
		isSorted := ts.get(before).is("by") || ts.get(before).is("(") && ts.get(before-1).is("min", "max")
		if t.is(timeOrStamp) && isSorted && !ts.get(i+1).is("collate") {
			sql = sql[:ts[:i+1].end()] + collateClause + sql[ts[:i+1].end():]
		}
	}
	return sql
}

// unlikeTimes returns the names of the inputs where a comparison has a time in timeLayout, and a value that may have another form.
func (s *statement) unlikeTimes(c flow.Comparison) (pairs [][2]string) {
	add := func(times, others flow.Operand, datesFit bool) {
		for _, own := range times {
			if !s.hasOwnTimes(own) {
				continue
			}
			for _, other := range others {
				text, _ := other.Value.(string)
				f := formOf(text)
				isDate := f.isDate() || other.Name == "date" || other.Name == "current_date"
				fits := s.hasOwnTimes(other) || datesFit && isDate || other.Kind == flow.Constant && (f.kind != timeKind || f.isOwnTime())
				if !fits {
					pairs = append(pairs, [2]string{s.nameOf(own), s.nameOf(other)})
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

func (s *statement) hasOwnTimes(in flow.Input) bool {
	if from := s.observed(in.Origin); from != nil {
		return from.ownTimes
	}
	addsZeros := func(arg flow.Input) bool { return strings.HasPrefix(strings.ToLower(fmt.Sprint(arg.Value)), "subsec") }
	return in.Name == "current_timestamp" || in.Name == "datetime" && !slices.ContainsFunc(slices.Concat(in.Args...), addsZeros)
}

// nameOf is the same for an input in each variant of the statement.
func (s *statement) nameOf(in flow.Input) string {
	if from := s.observed(in.Origin); from != nil {
		return from.name
	}
	return fmt.Sprint(in.Name, in.Value)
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
