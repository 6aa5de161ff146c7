package sqldb

import (
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// Groups of functions and operators, by their names in package flow.
var (
	dateFunctions = strings.Fields("date time datetime julianday unixepoch strftime timediff")
	// textFunctions are cheap and have no effects, so they can run again on examples.
	textFunctions = append(strings.Fields(`|| -> concat substr substring trim ltrim rtrim replace lower upper casefold nullif
		printf format current_date current_time current_timestamp`), "cast as text")
	// arithmetic takes numbers and returns a number.
	arithmetic = append(strings.Fields(`+ - * / % abs round ceil ceiling floor trunc sqrt pow power mod ln log log10 log2 exp total
		median percentile percentile_cont percentile_disc stddev_samp stddev_pop var_samp var_pop corr covar_samp covar_pop`),
		"cast as numeric", "cast as integer", "cast as real")
	// otherNumbers return a number too. The functions sum and avg check their own arguments.
	otherNumbers = strings.Fields("sum avg count length instr json_array_length row_number rank dense_rank")
	// decimalFunctions return a number as a text.
	decimalFunctions = strings.Fields("decimal decimal_sum decimal_add decimal_sub decimal_mul")
)

// jsonEachValue is the index of the column value of json_each.
const jsonEachValue = 1

// isJudged reports whether a check may depend on the arguments of a function.
func isJudged(name string) bool {
	return slices.Contains(dateFunctions, name) || slices.Contains(textFunctions, name) || slices.Contains(arithmetic, name)
}

func isPattern(name string) bool { return name == "like" || name == "glob" }

// compute gives a source examples of an origin that is neither a column nor a path. An unknown function gives none.
func (s *sources) compute(o *flow.Origin, to *source) {
	invent := func(name string, small, large any) {
		to.name = name
		to.invented = true
		to.examples = []example{newExample(small, to), newExample(large, to)}
	}
	varies := func(arg flow.Operand) bool { return !isConstant(arg) }
	switch {
	case o.Kind == flow.Constant:
		to.constant = true
		to.meet(o.Value)
	case o.Kind == flow.Number, o.Kind == flow.Virtual && s.tableOf(o) == "generate_series":
		invent("a table", int64(2), int64(10))
	case o.Kind == flow.Virtual && s.tableOf(o) == "json_each" && o.Column == jsonEachValue:
		to.name = "json_each"
		for _, args := range s.exampleCalls(o) {
			s.db.feed(to, "select value from "+callText(to.name, len(args)), args...)
		}
	case slices.Contains(arithmetic, o.Name), slices.Contains(otherNumbers, o.Name):
		invent(strconv.Quote(o.Name), int64(2), int64(10))
	case slices.Contains(decimalFunctions, o.Name):
		invent(o.Name, "2", "10")
	case strings.HasPrefix(o.Name, "substr") && slices.ContainsFunc(o.Args[1:], varies): // the examples would not fit each other
	case isJudged(o.Name):
		for _, args := range s.exampleCalls(o) {
			to.isTimePart = o.Name == "strftime" || strings.HasPrefix(o.Name, "substr") && (args[0].kind == timeKind || args[0].isClock())
			to.invented = to.invented || slices.ContainsFunc(args, func(e example) bool { return e.from.invented })
			s.db.feed(to, "select "+callText(o.Name, len(args)), args...)
		}
	}
}

// exampleCalls returns lists of arguments in which each example of each argument occurs.
func (s *sources) exampleCalls(o *flow.Origin) [][]example {
	var all [][]example
	count := 1
	for _, arg := range o.Args {
		examples := s.examplesOf(arg)
		if len(examples) == 0 {
			return nil
		}
		all = append(all, examples)
		count = max(count, len(examples))
	}
	calls := make([][]example, count)
	for i := range calls {
		for _, examples := range all {
			calls[i] = append(calls[i], examples[i%len(examples)])
		}
	}
	return calls
}

// callText returns the SQL for a call whose arguments are parameters.
func callText(name string, count int) string {
	switch {
	case name == "||" || name == "->":
		return "? " + name + " ?"
	case name == "cast as text":
		return "cast(? as text)"
	case strings.HasPrefix(name, "current_"):
		return name
	}
	return name + "(" + strings.TrimSuffix(strings.Repeat("?,", count), ",") + ")"
}
