package sitedef

import (
	"fmt"
	"regexp"
	"strings"
)

// Placeholders is a text with placeholders, such as orders/{id}.
type Placeholders struct {
	Text  string
	texts []string // before, between and after the names
	names []string
}

var placeholder = regexp.MustCompile(`\{([A-Za-z_][A-Za-z0-9_]*)\}`)

// parsePlaceholders returns an error if a brace belongs to no name.
func parsePlaceholders(text string) (Placeholders, error) {
	b := Placeholders{Text: text}
	from := 0
	for _, at := range placeholder.FindAllStringSubmatchIndex(text, -1) {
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

// Fill returns the text with the values of its names.
func (b Placeholders) Fill(value func(name string) (string, error)) (string, error) {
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

// matches reports whether clients can fill the blanks so that they give a name.
func (b Placeholders) matches(name string) bool {
	texts := make([]string, len(b.texts))
	for i, text := range b.texts {
		texts[i] = regexp.QuoteMeta(text)
	}
	found, _ := regexp.MatchString("^"+strings.Join(texts, "[^/]+")+"$", name) // YAML has only UTF-8
	return found
}
