package show

import (
	"regexp"
	"strconv"

	"github.com/edri-io/edri/event"
)

// Mistake is an error in the text of a field. Before, At and After are the text around its place.
type Mistake struct {
	Field, Message    string
	Before, At, After string // all empty: the error names no place
}

var (
	mistakeColumn = regexp.MustCompile(`^[\w ]+, column (\d+):`)
	mistakeWord   = regexp.MustCompile(`^(?s:[\pL\pN_]+|.)`)
)

// NewMistake finds the place of an error in a field's text.
func NewMistake(field, text string, err error) *Mistake {
	const context = 60 // characters on each side
	m := &Mistake{Field: field, Message: Short(2000, event.AsError(err).Message)}
	found := mistakeColumn.FindStringSubmatch(m.Message)
	if found == nil {
		return m
	}
	column, _ := strconv.Atoi(found[1]) // these are digits
	runes := []rune(text + " ")         // the mistake may be that the text ends
	at := min(max(column, 1), len(runes)) - 1
	m.Before = string(runes[:at])
	if at > context {
		m.Before = "…" + string(runes[at-context:at])
	}
	rest := Short(context, string(runes[at:]))
	m.At = mistakeWord.FindString(rest)
	m.After = rest[len(m.At):]
	return m
}

// In reports whether the mistake is in a field. m may be nil.
func (m *Mistake) In(field string) bool { return m != nil && m.Field == field }
