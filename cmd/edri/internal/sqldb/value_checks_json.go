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
func (vc *valueChecker) checkContainer(c flow.Comparison, container, other example) bool {
	if c.Relation == flow.Sorted || c.Relation == flow.Grouped || container.from == other.from {
		return false
	}
	if !container.isContainer() || other.looksLikeContainer() || other.kind == emptyKind {
		return false
	}
	vc.refuse("%v is a JSON array or object, and is compared as text with %v; write %s in (select value from json_each(%s)), or a longer path",
		container, other, vc.expressionOf(other), vc.expressionOf(container))
	return true
}

func (vc *valueChecker) checkArrayLength(call *flow.Origin) {
	for _, e := range vc.sources.examplesOf(call.Args[0]) {
		if e.isContainer() && e.text()[0] == '[' {
			vc.refuse("length counts the characters of %v; json_array_length(%s) counts the elements", e, vc.expressionOf(e))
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
func (s *sources) jsonWordsOf(o flow.Operand) (list []example) {
	for _, from := range s.clusterColumns(o) {
		for _, word := range from.jsonWords {
			if word != "" {
				list = append(list, newExample(word, from))
			}
		}
	}
	return list
}

// checkJSONColumns refuses a whole JSON column that is used as a plain string, a boolean or a null.
func (vc *valueChecker) checkJSONColumns() {
	for _, c := range vc.uses.Comparisons {
		if c.Relation != flow.Sorted && c.Relation != flow.Grouped {
			vc.checkJSONComparison(c.Left, c.Right)
			vc.checkJSONComparison(c.Right, c.Left)
		}
	}
	for _, call := range vc.uses.Calls {
		if isPattern(call.Name) && len(call.Args) >= 2 {
			vc.checkJSONPattern(call.Args[1], call.Args[0])
		}
	}
	for _, word := range vc.sources.jsonWordsOf(vc.uses.Conditions) {
		vc.refuseJSONText(word, "is false as a condition")
	}
	for _, word := range vc.sources.jsonWordsOf(nullTests(vc.withViews, vc.uses)) {
		if word.value == "null" && !word.from.searched["null"] {
			vc.refuseJSONText(word, "is not null")
		}
	}
}

// checkPathConditions refuses a path that is used as a condition, and whose result is a text.
func (vc *valueChecker) checkPathConditions() {
	for _, in := range vc.uses.Conditions {
		switch in.Name {
		case "->":
			vc.refuse("-> returns JSON text, and even the text 'true' is false as a condition; write ->>")
		case "->>", "json_extract":
			for _, e := range vc.sources.examplesOf(flow.Operand{in}) {
				if e.kind == wordKind {
					vc.refuse("%v is a text, which is false as a condition unless it starts with a number; compare it with a value", e)
				}
			}
		}
	}
}

// nullTests is empty unless the statement asks for such a test. SQLite adds tests of its own to joins and lists.
func nullTests(withViews tokens, uses flow.Uses) flow.Operand {
	if withViews.has("null", "isnull", "notnull", "coalesce", "ifnull") {
		return slices.Concat(uses.NullTests, uses.Counted)
	}
	return uses.Counted
}

func (vc *valueChecker) checkJSONComparison(column, others flow.Operand) {
	for _, word := range vc.sources.jsonWordsOf(column) {
		for _, other := range vc.sources.examplesOf(others) {
			if other.from.isJSON || other.kind == emptyKind || isJSONWord(other.text()) {
				continue
			}
			isBoolean := (word.value == "true" || word.value == "false") && (other.text() == "1" || other.text() == "0")
			isQuoted := slices.ContainsFunc(word.from.examples, func(e example) bool { return e.value == `"`+other.text()+`"` })
			if isBoolean || isQuoted || !word.from.hasPlain(other.kind) {
				vc.refuseJSONText(word, "is compared with "+other.String())
			}
		}
	}
}

func (vc *valueChecker) checkJSONPattern(column, patterns flow.Operand) {
	for _, word := range vc.sources.jsonWordsOf(column) {
		for _, pattern := range vc.sources.examplesOf(patterns) {
			text := pattern.text()
			fitsQuotes := strings.IndexAny(text, `%*_?"[{`) == 0 && strings.LastIndexAny(text, `%*_?"]}`) == len(text)-1
			if word.text()[0] == '"' && !fitsQuotes && !word.from.hasPlain(wordKind) {
				vc.refuseJSONText(word, "is matched with "+pattern.String())
			}
		}
	}
}

// hasPlain reports whether a JSON column also has numbers, or strings without quotes, as keys.value may.
func (s *source) hasPlain(kind valueKind) bool {
	return slices.ContainsFunc(s.examples, func(e example) bool { return e.kind == kind && !isJSONWord(e.text()) })
}

func (vc *valueChecker) refuseJSONText(word example, use string) {
	_, column, _ := strings.Cut(word.from.name, ".")
	advice := column + "->>'$'"
	switch {
	case column == "failing":
		advice = "runs('failing = true')"
	case word.looksLikeContainer():
		advice = column + "->>'FIELD', or json_each(" + column + ")"
	}
	vc.refuse("%s has JSON text such as %.40q, which %s; write %s", word.from.name, word.text(), use, advice)
}
