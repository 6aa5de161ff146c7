package sqldb

import (
	"strings"
)

// In "group by" and "having", a column wins over an alias of the same name. Fields of the data often have the names of
// columns, such as id and type. Other databases refuse the ungrouped expression, but SQLite takes it from any row.

// checkHiddenAliases checks each select of the statement.
func (s *statement) checkHiddenAliases() {
	for i, t := range s.words {
		if !t.is("select") {
			continue
		}
		results, grouping := s.words[i+1:].partsOfSelect()
		for _, result := range results {
			expression, alias := result.cutAlias()
			if len(expression) == 0 || !grouping.names(alias) || expression.onlyFormats(alias) {
				continue
			}
			// A result cannot refer to an alias, so this statement is valid only if a column has the name.
			probe := s.script[s.words[0].at:expression[0].at] + " " + alias.text + " " + s.script[expression.end():s.words.end()]
			if _, err := s.describe(probe); err == nil {
				s.refuse("in group by and having, %s means the table's column, and not %v; give the alias another name", alias.text, expression)
			}
		}
	}
}

// partsOfSelect reads the tokens after a "select". It returns the result columns, and the tokens of
// "group by" and "having" that are neither inside parentheses nor after a table's name.
func (ts tokens) partsOfSelect() (results []tokens, grouping tokens) {
	start := 0
	inResults, inGrouping := true, false
	for i := 0; i < len(ts) && !ts[i].is(")", ";", "union", "except", "intersect", "order", "limit"); i++ {
		switch t := ts[i]; {
		case inResults && t.is(",", "from") && !ts.get(i-1).is("distinct"):
			results = append(results, ts[start:i])
			start = i + 1
			inResults = t.is(",")
		case t.is("group", "having"):
			inGrouping = true
		case inGrouping && !ts.get(i-1).is("."):
			grouping = append(grouping, t)
		}
		if ts[i].is("(") {
			i = ts.closing(i)
		}
	}
	return results, grouping
}

// cutAlias splits a result column. It returns no expression if the column has no alias.
func (ts tokens) cutAlias() (expression tokens, alias token) {
	last := len(ts) - 1
	alias = ts.get(last)
	switch before := ts.get(last - 1); {
	case last < 1, alias.isText(), alias.isNumber():
		return nil, alias
	case before.is("as"):
		return ts[:last-1], alias
	case before.computes(), before.compares(), before.is(".", "distinct", "all", "and", "or", "not", "is", "like", "glob"):
		return nil, alias
	}
	return ts[:last], alias
}

// names reports whether the tokens use a name for a value.
func (ts tokens) names(name token) bool {
	for i, t := range ts {
		if !t.isText() && strings.EqualFold(t.unquoted(), name.unquoted()) && !ts.get(i+1).is("(", ".") {
			return true
		}
	}
	return false
}

// onlyFormats reports whether an expression shows a column, as coalesce(city, 'none') does, and neither aggregates
// the column nor cuts it to a date. Grouping by the column is then intended.
func (ts tokens) onlyFormats(column token) bool {
	for i, t := range ts {
		if t.is("sum", "avg", "count", "min", "max", "median", "date", "strftime") && ts.get(i+1).is("(") {
			return false
		}
	}
	return ts.names(column)
}
