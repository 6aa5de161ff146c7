package filter

import (
	"strconv"
	"strings"
	"unicode"
)

// Path leads to values in an event's data.
type Path struct {
	steps []step
}

// step leads from an object to a member, or from an array to elements.
type step struct {
	kind  stepKind
	name  string
	index int
}

type stepKind uint8

const (
	toMember stepKind = iota
	toElement
	toAllElements
)

// ParsePath reads a path such as data.items[*].sku. An error is an *event.Error that names the column.
func ParsePath(text string) (*Path, error) {
	l, err := newLexer("path", strings.TrimSpace(text))
	if err != nil {
		return nil, err
	}
	t, err := l.read()
	switch {
	case err != nil:
		return nil, err
	case t.name != "data":
		return nil, t.Errorf("a path begins with data, as in data.customer")
	case l.rest != "":
		return nil, l.here().Errorf(`%q stands after the path; write an unusual name as data["odd name"]`, l.rest)
	}
	return &Path{t.steps}, nil
}

// Values returns the JSON texts to which the path leads, as parts of data. Data that is not JSON has none.
func (p *Path) Values(data []byte) [][]byte { return find(nil, data, p.steps) }

// keyOf returns a text that is the same for all spellings of a path.
func keyOf(steps []step) string {
	key := []byte("data")
	for _, s := range steps {
		key = append(key, '.')
		switch s.kind {
		case toMember:
			key = strconv.AppendQuote(key, s.name)
		case toElement:
			key = strconv.AppendInt(key, int64(s.index), 10)
		case toAllElements:
			key = append(key, '*')
		}
	}
	return string(key)
}

// steps reads the steps that follow a word.
func (l *lexer) steps() (steps []step, _ error) {
	for l.sees(".[") {
		read := l.stepInBrackets
		if l.take(1) == "." {
			read = l.stepAfterDot
		}
		s, err := read()
		if err != nil {
			return nil, err
		}
		steps = append(steps, s)
	}
	return steps, nil
}

func (l *lexer) stepAfterDot() (step, error) {
	place := l.here()
	after := strings.TrimLeftFunc(l.rest, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' })
	name := l.take(len(l.rest) - len(after))
	switch {
	case name == "" || l.sees("-"):
		return step{}, place.Errorf(`a name of letters, digits and _ is expected; write other names as ["odd name"], and any element as [*]`)
	case strings.Trim(name, digits) == "":
		return step{}, place.Errorf(`write [%s] for an element of an array, or ["%[1]s"] for a member of an object`, name)
	}
	return step{kind: toMember, name: name}, nil
}

func (l *lexer) stepInBrackets() (s step, err error) {
	place := l.here()
	switch {
	case l.sees("*"):
		l.take(1)
		s.kind = toAllElements
	case l.sees(`"'`):
		if s.name, err = l.quoted(); err != nil {
			return s, err
		}
	default:
		s.kind = toElement
		s.index, err = strconv.Atoi(l.takeAll(digits))
	}
	if err != nil || !l.sees("]") {
		return s, place.Errorf(`write [0] for the first element, [*] for any element, or ["odd name"] for a member`)
	}
	l.take(1)
	return s, nil
}
