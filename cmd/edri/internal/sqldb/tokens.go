package sqldb

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// tokenPattern finds comments, quoted texts and names, words, and operators. SQLite parses the statements;
// tokens only serve to split a script and to place mistakes.
var tokenPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)--[^\n]*|/\*.*?(?:\*/|$)|(?:'[^']*'?)+|(?:"[^"]*"?)+|\x60[^\x60]*\x60?|\[[^\]]*\]?|` +
		`[:@$]?[\w\x{80}-\x{10ffff}]+|->>?|[<>!=]+|\S`)
})

type token struct {
	text string
	at   int // offset in the script, in bytes
}

// is reports whether the token is one of some lowercase words.
func (t token) is(words ...string) bool { return slices.Contains(words, strings.ToLower(t.text)) }

func (t token) isText() bool { return strings.HasPrefix(t.text, "'") }

func (t token) compares() bool {
	return t.is("=", "==", "!=", "<>", "<", "<=", ">", ">=", "between")
}

func (t token) unquoted() string { return strings.Trim(t.text, "'\"`[]") }

// tokens are one statement, without comments and without the final semicolon.
type tokens []token

// get returns the zero token for an index outside the statement.
func (ts tokens) get(i int) token {
	if i < 0 || i >= len(ts) {
		return token{}
	}
	return ts[i]
}

func (ts tokens) end() int {
	last := ts.get(len(ts) - 1)
	return last.at + len(last.text)
}

func (ts tokens) has(words ...string) bool {
	return slices.ContainsFunc(ts, func(t token) bool { return t.is(words...) })
}

func (ts tokens) count(word string) (n int) {
	for _, t := range ts {
		if t.is(word) {
			n++
		}
	}
	return n
}

func (ts tokens) testsForNull(column string) bool {
	for i, t := range ts {
		next := ts.get(i + 1)
		if strings.EqualFold(t.unquoted(), column) && (next.is("is", "isnull", "notnull") || next.is("not") && ts.get(i+2).is("null")) {
			return true
		}
	}
	return false
}

func (ts tokens) writes() bool { return ts.has("into", "update", "delete", "create", "alter", "drop") }

// collatesList reports whether the list or subquery of an "in" names a collation before its "from".
func (ts tokens) collatesList() bool {
	for i, t := range ts {
		if !t.is("in") || !ts.get(i+1).is("(") {
			continue
		}
		list := ts[i:ts.closing(i+1)]
		if list.get(slices.IndexFunc(list, func(t token) bool { return t.is("collate", "from") })).is("collate") {
			return true
		}
	}
	return false
}

// readsTable reports whether a name follows the statement's first "from", in a place where a table can be.
func (ts tokens) readsTable(name string) bool {
	for i, t := range ts {
		if strings.EqualFold(t.unquoted(), name) && ts.get(i-1).is("from", "join", ",", ".") && ts[:i].has("from") {
			return true
		}
	}
	return false
}

// inTrigger reports whether a semicolon after the tokens belongs to the body of a trigger.
func (ts tokens) inTrigger() bool {
	isTrigger := ts.get(0).is("create") && (ts.get(1).is("trigger") || ts.get(1).is("temp", "temporary") && ts.get(2).is("trigger"))
	ended := ts.get(len(ts)-2).is(";") && ts.get(len(ts)-1).is("end")
	return isTrigger && !ended
}

// String has one space for each run of white space and comments.
func (ts tokens) String() string {
	var text strings.Builder
	for i, t := range ts {
		if i > 0 && ts[:i].end() < t.at {
			text.WriteByte(' ')
		}
		text.WriteString(t.text)
	}
	return text.String()
}

// split returns the statements of a script, and whether the last statement has its semicolon.
func split(script string) (statements []tokens, complete bool) {
	var open tokens
	for _, span := range tokenPattern().FindAllStringIndex(script, -1) {
		t := token{text: script[span[0]:span[1]], at: span[0]}
		switch {
		case strings.HasPrefix(t.text, "--"), strings.HasPrefix(t.text, "/*"):
		case !t.is(";") || open.inTrigger():
			open = append(open, t)
		case len(open) > 0:
			statements = append(statements, open)
			open = nil
		}
	}
	if len(open) > 0 {
		return append(statements, open), false
	}
	return statements, len(statements) > 0
}

// Complete reports whether a script ends with a whole statement and its semicolon. It also returns the script
// without comments, and without line breaks between the tokens.
func Complete(script string) (line string, complete bool) {
	statements, complete := split(script)
	var texts []string
	for _, words := range statements {
		texts = append(texts, words.String()+";")
	}
	return strings.Join(texts, " "), complete
}
