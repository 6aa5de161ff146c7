package gateway

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// blanks is a text with placeholders, such as orders/{id}.
type blanks struct {
	text  string
	texts []string // before, between and after the names
	names []string
}

var blank = regexp.MustCompile(`\{([A-Za-z_][A-Za-z0-9_]*)\}`)

// parseBlanks returns an error if a brace belongs to no name.
func parseBlanks(text string) (blanks, error) {
	b := blanks{text: text}
	from := 0
	for _, at := range blank.FindAllStringSubmatchIndex(text, -1) {
		b.texts = append(b.texts, text[from:at[0]])
		b.names = append(b.names, text[at[2]:at[3]])
		from = at[1]
	}
	b.texts = append(b.texts, text[from:])
	if strings.ContainsAny(strings.Join(b.texts, ""), "{}") {
		return b, fmt.Errorf("%q has a stray brace; write a placeholder as {id}", text)
	}
	return b, nil
}

// fill returns the text with the values of its names.
func (b blanks) fill(value func(name string) (string, error)) (string, error) {
	var filled strings.Builder
	for i, name := range b.names {
		v, err := value(name)
		if err != nil {
			return "", err
		}
		filled.WriteString(b.texts[i] + v)
	}
	filled.WriteString(b.texts[len(b.names)])
	return filled.String(), nil
}

// reasonNoPart returns why a client's value is unsafe in a path or in the name of a key, stream or run. It
// returns "" for a safe value.
func reasonNoPart(value string) string {
	switch {
	case value == "":
		return "is missing"
	case strings.Contains(value, "/"), strings.Contains(value, ".."), value == ".":
		return "must not be a dot or contain a slash or two dots in a row, because it becomes part of a name"
	case !utf8.ValidString(value):
		return "is not UTF-8"
	case strings.ContainsFunc(value, unicode.IsControl):
		return "must not contain control characters"
	}
	return ""
}
