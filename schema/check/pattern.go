package check

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Limits of a pattern.
const (
	maxPatternBytes = 2000
	// maxPatternSize bounds the instructions of a compiled pattern.
	maxPatternSize = 5000
	// If the sum of basicSize in a schema is above maxBasicPatternSizes, its patterns count toward the limit of a file.
	maxBasicPatternSizes = 20_000
)

// expression is a regular expression that was parsed.
type expression struct {
	parsed *syntax.Regexp
	// size is about the instructions that it compiles to. basicSize also counts both ends of each range
	// of characters, in each repetition.
	size, basicSize int
}

func parsePattern(expr string) (*expression, error) {
	if len(expr) > maxPatternBytes {
		return nil, fmt.Errorf("must have at most %d bytes", maxPatternBytes)
	}
	parsed, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		if parsed, err = syntax.Parse(translatePattern(expr), syntax.Perl); err != nil {
			return nil, explainPattern(err)
		}
	}
	e := &expression{parsed: parsed, basicSize: patternSize(parsed, true)}
	// Repetitions share the ranges of a class, and ten ends take the memory of an instruction.
	if e.size = patternSize(parsed, false) + rangeEnds(parsed)/10; e.size > maxPatternSize {
		return nil, fmt.Errorf("is too large: with its repetitions it has %d steps, at most %d are allowed; %s", e.size, maxPatternSize, useLengths)
	}
	return e, nil
}

func (e *expression) compile() (*syntax.Prog, error) { return syntax.Compile(e.parsed.Simplify()) }

func patternSize(re *syntax.Regexp, withRanges bool) int {
	size := 1
	if withRanges || re.Op != syntax.OpCharClass {
		size += len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += patternSize(sub, withRanges)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return size
}

func rangeEnds(re *syntax.Regexp) (n int) {
	if re.Op == syntax.OpCharClass {
		n = len(re.Rune)
	}
	for _, sub := range re.Sub {
		n += rangeEnds(sub)
	}
	return n
}

const useLengths = "write + or * in the pattern, and limit the text with minLength and maxLength"

// explainPattern adds to an error of the parser what to do about it.
func explainPattern(err error) error {
	const must = "must be a regular expression of the syntax RE2"
	var wrong *syntax.Error
	if !errors.As(err, &wrong) {
		return fmt.Errorf("%s: %w", must, err)
	}
	begins := func(a, b string) bool { return strings.HasPrefix(wrong.Expr, a) || strings.HasPrefix(wrong.Expr, b) }
	switch {
	case begins("(?=", "(?!"):
		return fmt.Errorf("%s, which has no look-ahead; use several patterns: for ^(?=A)B write allOf: [{pattern: ^A}, {pattern: ^B}], "+
			"and for ^(?!A)B write pattern: ^B beside not: {type: string, pattern: ^A}", must)
	case begins("(?<=", "(?<!"):
		return fmt.Errorf("%s, which has no look-behind; use several patterns: for A(?<=B)$ write allOf: [{pattern: A$}, {pattern: B$}], "+
			"and for A(?<!B)$ write pattern: A$ beside not: {type: string, pattern: B$}", must)
	case wrong.Code == syntax.ErrInvalidEscape && len(wrong.Expr) == 2 && strings.Contains("123456789k", wrong.Expr[1:]):
		return fmt.Errorf("%s, which has no back-reference such as %s; list the alternatives with |, or check this in the handler", must, wrong.Expr)
	case wrong.Code == syntax.ErrInvalidRepeatSize:
		return fmt.Errorf("%s, which repeats from 0 to 1000 times, nested counts multiplied, and not %s; %s", must, cut(wrong.Expr, maxQuoted), useLengths)
	}
	return fmt.Errorf("%s: %s: %s", must, wrong.Code, quote(wrong.Expr))
}

// Escapes of ECMA-262, the syntax that JSON Schema names.
var (
	codePointEscape = regexp.MustCompile(`^\\u(\{[0-9A-Fa-f]+\})`)
	controlEscape   = regexp.MustCompile(`^\\c([A-Za-z])`)
	propertyEscape  = regexp.MustCompile(`^(\\[pP]\{)(?:Script|sc|General_Category|gc)=`)
)

// translatePattern returns a pattern of ECMA-262 as RE2 spells it.
func translatePattern(expr string) string {
	var out strings.Builder
	for inClass := false; expr != ""; {
		text, length := expr[:1], 1
		switch {
		case expr[0] == '\\' && len(expr) > 1:
			text, length = translateEscape(expr, inClass)
		case inClass && expr[0] == '[':
			text = `\[`
		case inClass:
			inClass = expr[0] != ']'
		case strings.HasPrefix(expr, "[^]"):
			text, length = `[\s\S]`, 3
		case strings.HasPrefix(expr, "[]"):
			text, length = `[^\s\S]`, 2
		default:
			inClass = expr[0] == '['
		}
		out.WriteString(text)
		expr = expr[length:]
	}
	return out.String()
}

// translateEscape returns the escape with which expr begins as RE2 spells it, and its length in expr.
func translateEscape(expr string, inClass bool) (string, int) {
	first := []byte(expr[:min(len(expr), 12)])
	if char := hex(first); char >= 0 {
		if pair := utf16.DecodeRune(char, hex(first[6:])); pair != utf8.RuneError {
			return fmt.Sprintf(`\x{%x}`, pair), 12
		}
		return fmt.Sprintf(`\x{%x}`, char), 6
	}
	if m := codePointEscape.FindStringSubmatch(expr); m != nil {
		return `\x` + m[1], len(m[0])
	}
	if m := controlEscape.FindStringSubmatch(expr); m != nil {
		return fmt.Sprintf(`\x{%x}`, m[1][0]%32), len(m[0])
	}
	if m := propertyEscape.FindStringSubmatch(expr); m != nil {
		return m[1], len(m[0])
	}
	switch {
	case inClass && expr[1] == 'b':
		return `\x08`, 2
	case !inClass && expr[1] == 'Z': // as Python has it
		return `\z`, 2
	case expr[1] >= utf8.RuneSelf:
		return "", 1
	}
	return expr[:2], 2
}
