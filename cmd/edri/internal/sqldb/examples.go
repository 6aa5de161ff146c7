package sqldb

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// These bound the memory and the work of a source.
const (
	maxWords  = 16
	maxForms  = 64
	maxBounds = 16
)

type valueKind int

const (
	wordKind valueKind = iota // a text that is neither a number nor a time
	emptyKind
	numberKind
	numeralKind // a text that is a number
	timeKind    // a text that begins with a date
)

// form has the properties of a value that decide whether SQLite handles it as people expect.
type form struct {
	kind valueKind
	// width counts the digits before a numeral's point, and the characters before a time's zone.
	// It is 0 for a numeral with a sign or an exponent.
	width     int
	decimals  int    // the digits after a numeral's point; 1 for a float
	separator byte   // between a date and its clock
	zone      string // of a time
	midnight  bool
	crosses   boundaries // that lie between the time's own date and its date in UTC
}

func formOf(text string) form {
	const day = len(time.DateOnly)
	digits := countDigits(text)
	switch {
	case text == "":
		return form{kind: emptyKind}
	case digits == len(text):
		return form{kind: numeralKind, width: digits}
	case digits == 4 && len(text) >= day && text[4] == '-' && text[7] == '-' && countDigits(text[5:]) == 2 && countDigits(text[8:]) == 2:
		return formOfTime(text)
	case digits == 0 && strings.IndexByte("+-. ", text[0]) < 0, strings.Trim(text, "0123456789+-.eE ") != "":
		return form{}
	}
	if _, err := strconv.ParseFloat(strings.TrimSpace(text), 64); err != nil {
		return form{}
	}
	_, fraction, _ := strings.Cut(text, ".")
	if strings.ContainsAny(text, "eE") {
		return form{kind: numeralKind, decimals: 1}
	}
	return form{kind: numeralKind, width: digits, decimals: len(fraction)}
}

// hasMonth is false for a date such as 2026-25-03.
func hasMonth(date string) bool { return date[5:7] <= "12" }

func formOfTime(text string) form {
	const day = len(time.DateOnly)
	if !hasMonth(text) {
		return form{}
	}
	if len(text) == day {
		return form{kind: timeKind, width: day}
	}
	clock := text[day+1:]
	if strings.IndexByte(" Tt", text[day]) < 0 || strings.IndexByte(clock, ':') != 2 {
		return form{}
	}
	f := form{kind: timeKind, separator: text[day], midnight: true}
	for f.width = day + 1; f.width < len(text) && '.' <= text[f.width] && text[f.width] <= ':'; f.width++ {
		f.midnight = f.midnight && (text[f.width] <= '0' || text[f.width] == ':')
	}
	f.zone = text[f.width:]
	f.crosses = boundariesCrossed(text[:day], clock, f.zone)
	if f.zone == "" && f.width > len(time.DateTime) && !strings.HasSuffix(text, "0") {
		f.width = len(time.DateTime) // such fractions sort rightly, whatever their length
	}
	return f
}

func countDigits(text string) (n int) {
	for n < len(text) && '0' <= text[n] && text[n] <= '9' {
		n++
	}
	return n
}

// isOwnTime reports whether the form is timeLayout.
func (f form) isOwnTime() bool {
	return f.separator == ' ' && f.zone == "" && f.width == len(time.DateTime)
}

func (f form) isDate() bool { return f.kind == timeKind && f.separator == 0 }

// example stands for all values of its form that a source has met.
type example struct {
	form
	value    any // an int64, a float64 or a string
	from     *source
	document string // the JSON in which a path has found the value
}

func newExample(value any, from *source) example {
	e := example{form: form{kind: numberKind}, value: value, from: from}
	switch v := value.(type) {
	case string:
		e.form = formOf(v)
	case float64:
		e.decimals = 1
	}
	return e
}

func (e example) text() string {
	if text, ok := e.value.(string); ok {
		return text
	}
	return fmt.Sprint(e.value)
}

func (e example) number() float64 {
	f, _ := strconv.ParseFloat(strings.TrimSpace(e.text()), 64)
	return f
}

// isCode reports whether a numeral is one of many words, and has an exponent only by chance, like the airport code 0E8.
func (e example) isCode() bool {
	return e.kind == numeralKind && e.from.words == maxWords && strings.ContainsAny(e.text(), "eE")
}

// isAmount reports whether a word is a number with a currency sign, a percent sign, a decimal comma or separated thousands.
func (e example) isAmount() bool {
	digits := strings.TrimFunc(e.text(), func(r rune) bool { return r == ' ' || r == '%' || unicode.Is(unicode.Sc, r) })
	return e.kind == wordKind && (decimalPoint().MatchString(digits) || decimalComma().MatchString(digits))
}

// mayBeLeftOut reports whether the statement itself tests for such a value, so that it may not reach its other uses.
func (e example) mayBeLeftOut() bool {
	isWord := (e.kind == wordKind || e.kind == emptyKind) && !e.looksLikeContainer()
	return e.from.typeTested || isWord && (e.from.matched || e.from.searched[e.value])
}

// String shows the value and its source in an error.
func (e example) String() string {
	shown := e.text()
	switch {
	case e.kind != numberKind:
		shown = fmt.Sprintf("%.40q", shown)
	case e.from.invented:
		shown = "a number"
	}
	if e.from.constant {
		return shown
	}
	return shown + " from " + e.from.name
}

func (e example) converted(to flow.Affinity) example {
	switch {
	case to == flow.ToText && e.kind == numberKind:
		return newExample(e.text(), e.from)
	case to == flow.ToNumber && e.kind == numeralKind:
		return newExample(e.number(), e.from)
	}
	return e
}

// orders compares two numerals or two times as texts, and by their meaning.
func (z zone) orders(a, b example) (asText, meant int) {
	asText = strings.Compare(a.text(), b.text())
	if a.kind == timeKind {
		return asText, z.compareTimesOrTexts(a.text(), b.text())
	}
	if a.decimals+b.decimals == 0 && a.number() == b.number() {
		return asText, asText // 007 and 7 are different names, and so are long ids that round to one float
	}
	return asText, cmp.Compare(a.number(), b.number())
}

// source keeps examples of the values that a statement meets in one column, at one path, or as the results of one call.
// A nil source ignores them.
type source struct {
	name         string
	zone         zone
	constant     bool
	invented     bool   // the examples only show the type of a call's results
	ownTimes     bool   // the first values have timeLayout
	isTimeColumn bool   // of the cluster, so all values have timeLayout
	isTimePart   bool   // the values are cut from times, so their fields have leading zeros
	container    string // the first JSON array or object at a path
	examples     []example
	words        int
	// amountLength is that of the first amount, or -1 once an amount of another length has joined a full list of words.
	amountLength int
	// bounds are constants that the values are compared with. A value also becomes an example if it compares wrongly with a bound.
	bounds []bound
	// searched has the constants that the statement looks for with = or in, as strings and float64s.
	searched map[any]bool
	// The statement tests the values with like or glob, or with typeof.
	matched, typeTested bool
	// isEventTime is true for the column time of events, and for its copies.
	isEventTime bool
	hadNull     bool
	// One example stands for all integers, and one for all floats.
	hadInteger, hadFloat bool
	// isJSON is true for a column of the cluster that may have JSON text. jsonWords has its first value of each type.
	isJSON    bool
	jsonWords [len(jsonStarts)]string
}

type bound struct {
	example
	zone zone
	kept [3][3]bool // by the two results of orders
}

// meet takes a value of a type that bind knows.
func (s *source) meet(value any) {
	if s == nil {
		return
	}
	switch v := value.(type) {
	case nil:
		s.hadNull = true
	case bool:
		var n int64
		if v {
			n = 1
		}
		s.keep(newExample(n, s))
	case rawText:
		meetJSON(s, v)
		if v != nil && (s.words < maxWords || len(v) == 0 || v[0] != '{') {
			s.keep(newExample(string(v), s))
		}
	case string:
		meetJSON(s, v)
		if s.mayBeNew(v) {
			s.keep(newExample(value, s))
		}
	case int64:
		if !s.hadInteger {
			s.hadInteger = true
			s.keep(newExample(value, s))
		}
	case float64:
		s.hadFloat = true
		s.keep(newExample(value, s))
	}
}

// wants is false only if meet would ignore a text.
func (s *source) wants(text string) bool { return s.isJSON || s.mayBeNew(text) }

// mayBeNew spares most values of a long read the work of keep.
func (s *source) mayBeNew(text string) bool {
	if s.isTimeColumn && len(s.bounds) == 0 && len(s.examples) > 0 {
		return strings.HasSuffix(text, " 00:00:00") != s.examples[0].midnight || hasOffset(text)
	}
	if text == "" || text[0] <= '9' || s.amountLength > 0 {
		return true
	}
	return s.words < maxWords && !s.hasWord(text)
}

func (s *source) hasWord(word string) bool {
	for i := range s.examples {
		if old, _ := s.examples[i].value.(string); old == word {
			return true
		}
	}
	return false
}

func (s *source) keep(e example) {
	if e.kind == wordKind {
		switch {
		case s.words < maxWords && !s.hasWord(e.text()):
			s.words++
			s.examples = append(s.examples, e)
			if s.amountLength == 0 && e.isAmount() {
				s.amountLength = len(e.text())
			}
		case s.amountLength > 0 && len(e.text()) != s.amountLength && e.isAmount():
			s.amountLength = -1
			s.examples = append(s.examples, e)
		}
		return
	}
	full := len(s.examples) >= maxForms
	known := slices.ContainsFunc(s.examples, func(old example) bool {
		return s.standsFor(old, e) || full && old.kind == e.kind && e.crosses&^old.crosses == 0
	})
	for i := range s.bounds {
		b := &s.bounds[i]
		if b.kind != e.kind {
			continue
		}
		asText, meant := b.zone.orders(e, b.example)
		if asText != meant && !b.kept[asText+1][meant+1] {
			b.kept[asText+1][meant+1] = true
			known = false
		}
	}
	if !known {
		s.examples = append(s.examples, e)
	}
}

// standsFor reports whether an example makes another one unnecessary. A time in the zone's repeated hour shows the
// zone's clock, but other times with the same offset may not.
func (s *source) standsFor(old, e example) bool {
	if old.form != e.form {
		return false
	}
	return e.separator != ' ' || !s.zone.writes(old) || s.zone.writes(e)
}

func (s *source) has(kinds ...valueKind) bool {
	return slices.ContainsFunc(s.examples, func(e example) bool { return slices.Contains(kinds, e.kind) })
}

func (s *source) noteSearch(constant example) {
	if s.searched == nil {
		s.searched = map[any]bool{}
	}
	if constant.kind == numberKind {
		constant.value = constant.number()
	}
	s.searched[constant.value] = true
}

// hasBound reports whether each value of the source was compared with a constant.
func (s *source) hasBound(e example) bool {
	return e.from.constant && (s.constant || slices.ContainsFunc(s.bounds, func(b bound) bool { return b.value == e.value }))
}
