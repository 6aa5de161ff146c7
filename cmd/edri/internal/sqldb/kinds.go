package sqldb

import (
	"encoding/json"
	"strings"
	"time"
)

// This file finds the mistakes with kinds of values that a statement's tokens show, before it runs.
// For the mistakes that depend on the data, see value_checks.go.

func (t token) isNumber() bool { return strings.IndexAny(t.text, "0123456789") == 0 }

func (t token) computes() bool { return t.is("+", "-", "*", "/", "%", "|", "&", "->", "->>") }

func (t token) orders() bool { return t.is("<", "<=", ">", ">=") }

// endOfOperand returns the index of the token after the names, constants, calls and arithmetic that begin at i.
func (ts tokens) endOfOperand(i int) int {
	for ; ; i++ {
		if !ts.get(i).is("(") && !ts.get(i).computes() {
			i++
		}
		if ts.get(i).is("(") {
			i = ts.closing(i) + 1
		}
		if !ts.get(i).computes() && !ts.get(i).is(".") {
			return i
		}
	}
}

// closing returns the index of the parenthesis that closes the parenthesis at open.
func (ts tokens) closing(open int) int {
	depth := 0
	for i := open; i < len(ts); i++ {
		switch ts[i].text {
		case "(":
			depth++
		case ")":
			depth--
		}
		if depth == 0 {
			return i
		}
	}
	return len(ts)
}

// startOfPath returns the index of the first token of an expression such as e.data->'a'->>'b', given its last arrow.
func (ts tokens) startOfPath(arrow int) int {
	start := arrow - 1
	for ts.get(start-1).is(".", "->", "->>") {
		start -= 2
	}
	return start
}

// comparedWith returns the token that follows the operator with which the tokens from first to last are compared, if any.
func (ts tokens) comparedWith(first, last int) (value, next token) {
	i := last + 1
	if ts.get(i).is("not") {
		i++
	}
	switch {
	case ts.get(first - 1).computes():
	case ts.get(i).compares():
		return ts.get(i + 1), ts.get(i + 2)
	case ts.get(i).is("in"):
		return ts.get(i + 2), ts.get(i + 3)
	}
	return token{}, token{}
}

func beginsWithDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text[:min(len(text), len(time.DateOnly))])
	return err == nil
}

// checkKinds refuses the expression at a token, if it is wrong whatever the data is.
func (s *statement) checkKinds(i int) error {
	ts := s.words
	t := ts[i]
	switch {
	case t.is("->", "->>") && ts.get(ts.startOfPath(i)-1).is("|") && ts.get(ts.startOfPath(i)-2).is("|"):
		return mistakeAt(s.script, ts[ts.startOfPath(i)].at, "SQLite would apply the path to the joined text",
			"add parentheses, as in: a || (data->>'b')")
	case t.is("->"):
		return s.checkArrow(i)
	case t.isNumber() && beginsWithDate(s.script[t.at:]):
		return mistakeAt(s.script, t.at, "this is a subtraction, not a time", "put the date into single quotes")
	case t.orders() && ts.get(ts.endOfOperand(i+1)).orders():
		s.refuse("a < b < c compares c with the result of a < b, which is 0 or 1; write a < b and b < c")
	case t.is("cast") && ts.get(i+1).is("("):
		target := ts.get(ts.closing(i+1) - 1)
		if target.is("date", "time", "datetime", "timestamp", "timestamptz", "string", "json") {
			return mistakeAt(s.script, target.at, "SQLite has no type "+target.text+", and would return a number",
				"write date(...), datetime(...), json(...) or cast(... as text)")
		}
	}
	return nil
}

func (s *statement) checkArrow(i int) error {
	ts := s.words
	start := ts.startOfPath(i)
	value, after := ts.comparedWith(start, i+1)
	isNumber := value.isNumber() && !after.is("|") || value.is("-", "true", "false")
	isPlainText := value.isText() && !after.computes() && !json.Valid([]byte(strings.Trim(value.text, "'")))
	if isNumber || isPlainText || value.is("datetime", "current_timestamp") {
		return mistakeAt(s.script, ts[i].at, "-> returns JSON text, which cannot be compared with this value", "write ->>, or use decimal_cmp")
	}
	next := ts.get(i + 2)
	sorted := ts.get(start-2).is("min", "max", "order") && ts.get(start-1).is("(", "by") && !next.computes() && !next.is("collate")
	if sorted || !ts.get(start-1).computes() && next.is("<", "<=", ">", ">=", "between", "asc", "desc") {
		s.refuse("-> returns JSON text, in which 9 is greater than 10; write ->>")
	}
	return nil
}
