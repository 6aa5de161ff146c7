package sqldb

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// meetContainer takes a JSON array or object. The first always becomes an example, even after many words.
func (s *source) meetContainer(text string) {
	if s != nil && s.container == "" {
		s.container = text
		s.examples = append(s.examples, newExample(text, s))
	}
	s.meet(text)
}

func (e example) isContainer() bool {
	return e.from.container != "" && e.looksLikeContainer()
}

func (e example) looksLikeContainer() bool { return strings.IndexAny(e.text(), "[{") == 0 }

// checkContainer refuses an array or object that is compared with a single value. It reports whether it found this mistake.
func (s *statement) checkContainer(c flow.Comparison, container, other example) bool {
	if c.Relation == flow.Sorted || c.Relation == flow.Grouped || container.from == other.from {
		return false
	}
	if !container.isContainer() || other.looksLikeContainer() || other.kind == emptyKind {
		return false
	}
	s.refuse("%v is a JSON array or object, and is compared as text with %v; write %s in (select value from json_each(%s)), or a longer path",
		container, other, s.expressionOf(other), s.expressionOf(container))
	return true
}

func (s *statement) checkArrayLength(call *flow.Origin) {
	for _, e := range s.examplesOf(call.Args[0]) {
		if e.isContainer() && e.text()[0] == '[' {
			s.refuse("length counts the characters of %v; json_array_length(%s) counts the elements", e, s.expressionOf(e))
		}
	}
}

// jsonStarts has the first bytes of all JSON values but numbers.
const jsonStarts = `"[{tfn`

// isJSONWord reports whether a text is JSON, and not a number.
func isJSONWord(text string) bool {
	return strings.IndexAny(text, jsonStarts) == 0 && json.Valid([]byte(text))
}

// meetJSON keeps the first value of each JSON type in a JSON column.
func meetJSON[T string | rawText](s *source, text T) {
	if !s.isJSON || len(text) == 0 {
		return
	}
	if i := strings.IndexByte(jsonStarts, text[0]); i >= 0 && s.jsonWords[i] == "" && json.Valid([]byte(text)) {
		s.jsonWords[i] = string(text)
	}
}

// jsonWordsOf returns an example of each JSON type that an operand gets from a whole JSON column.
func (s *statement) jsonWordsOf(o flow.Operand) (list []example) {
	for _, from := range s.clusterColumns(o) {
		for _, word := range from.jsonWords {
			if word != "" {
				list = append(list, newExample(word, from))
			}
		}
	}
	return list
}

// clusterColumns returns the sources of the inputs that are columns of the cluster's tables. It creates missing sources.
func (s *statement) clusterColumns(o flow.Operand) (list []*source) {
	for _, in := range o {
		if in.Kind == flow.Virtual && s.observed(in.Origin) != nil {
			list = append(list, s.observed(in.Origin))
		}
	}
	return list
}

// checkJSONColumns refuses a whole JSON column that is used as a plain string, a boolean or a null.
func (s *statement) checkJSONColumns() {
	for _, c := range s.uses.Comparisons {
		if c.Relation != flow.Sorted && c.Relation != flow.Grouped {
			s.checkJSONComparison(c.Left, c.Right)
			s.checkJSONComparison(c.Right, c.Left)
		}
	}
	for _, call := range s.uses.Calls {
		if isPattern(call.Name) && len(call.Args) >= 2 {
			s.checkJSONPattern(call.Args[1], call.Args[0])
		}
	}
	for _, word := range s.jsonWordsOf(s.uses.Conditions) {
		s.refuseJSONText(word, "is false as a condition")
	}
	for _, word := range s.jsonWordsOf(s.nullTests()) {
		if word.value == "null" && !word.from.searched["null"] {
			s.refuseJSONText(word, "is not null")
		}
	}
}

// checkPathConditions refuses a path that is used as a condition, and whose result is a text.
func (s *statement) checkPathConditions() {
	for _, in := range s.uses.Conditions {
		switch in.Name {
		case "->":
			s.refuse("-> returns JSON text, and even the text 'true' is false as a condition; write ->>")
		case "->>", "json_extract":
			for _, e := range s.examplesOf(flow.Operand{in}) {
				if e.kind == wordKind {
					s.refuse("%v is a text, which is false as a condition unless it starts with a number; compare it with a value", e)
				}
			}
		}
	}
}

// nullTests is empty unless the statement asks for such a test. SQLite adds tests of its own to joins and lists.
func (s *statement) nullTests() flow.Operand {
	if s.withViews.has("null", "isnull", "notnull", "coalesce", "ifnull") {
		return slices.Concat(s.uses.NullTests, s.uses.Counted)
	}
	return s.uses.Counted
}

func (s *statement) checkJSONComparison(column, others flow.Operand) {
	for _, word := range s.jsonWordsOf(column) {
		for _, other := range s.examplesOf(others) {
			if other.from.isJSON || other.kind == emptyKind || isJSONWord(other.text()) {
				continue
			}
			isBoolean := (word.value == "true" || word.value == "false") && (other.text() == "1" || other.text() == "0")
			isQuoted := slices.ContainsFunc(word.from.examples, func(e example) bool { return e.value == `"`+other.text()+`"` })
			if isBoolean || isQuoted || !word.from.hasPlain(other.kind) {
				s.refuseJSONText(word, "is compared with "+other.String())
			}
		}
	}
}

func (s *statement) checkJSONPattern(column, patterns flow.Operand) {
	for _, word := range s.jsonWordsOf(column) {
		for _, pattern := range s.examplesOf(patterns) {
			text := pattern.text()
			fitsQuotes := strings.IndexAny(text, `%*_?"[{`) == 0 && strings.LastIndexAny(text, `%*_?"]}`) == len(text)-1
			if word.text()[0] == '"' && !fitsQuotes && !word.from.hasPlain(wordKind) {
				s.refuseJSONText(word, "is matched with "+pattern.String())
			}
		}
	}
}

// hasPlain reports whether a JSON column also has numbers, or strings without quotes, as keys.value may.
func (s *source) hasPlain(kind valueKind) bool {
	return slices.ContainsFunc(s.examples, func(e example) bool { return e.kind == kind && !isJSONWord(e.text()) })
}

func (s *statement) refuseJSONText(word example, use string) {
	_, column, _ := strings.Cut(word.from.name, ".")
	advice := column + "->>'$'"
	switch {
	case column == "failing":
		advice = "runs('failing = true')"
	case word.looksLikeContainer():
		advice = column + "->>'FIELD', or json_each(" + column + ")"
	}
	s.refuse("%s has JSON text such as %.40q, which %s; write %s", word.from.name, word.text(), use, advice)
}
