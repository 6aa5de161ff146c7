package console

import (
	"encoding/json"
	"net/url"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
)

// status is a state as a pill shows it. Tone is good, warn, bad, busy or empty.
type status struct{ Text, Tone string }

// Words returns the text of a state such as timed_out for people.
func (s status) Words() string { return strings.ReplaceAll(s.Text, "_", " ") }

// needs returns an action's Needs: one right on the object that the argument "name" names.
func needs(verb core.Verb, object core.Object) func(url.Values) []core.Right {
	return func(a url.Values) []core.Right { return rights(verb, object, a.Get("name")) }
}

func init() { functions["sentence"] = sentence }

// sentence writes the first letter of a text in upper case.
func sentence(text string) string {
	first, n := utf8.DecodeRuneInString(text)
	if n == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + text[n:]
}

// noteField is the optional note that a change records.
var noteField = field{Name: "note", Label: "Note", Hint: "optional; tells others why"}

// withFlags gives a command the arguments with these names as flags.
func withFlags(c shell.Command, a url.Values, names ...string) shell.Command {
	for _, name := range names {
		c = c.Flag(name, a.Get(name))
	}
	return c
}

// numberOf reads an argument that is a number. It returns 0 for an absent argument.
func numberOf(a url.Values, name string) (uint64, error) {
	text := strings.TrimSpace(a.Get(name))
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, event.Errorf(event.CodeInvalid, "%s %q: must be a whole number", name, text)
	}
	return n, nil
}

// jsonOf reads an argument that is JSON. It returns nil for an empty argument.
func jsonOf(a url.Values, name string) ([]byte, error) {
	text := strings.TrimSpace(a.Get(name))
	if text == "" {
		return nil, nil
	}
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil {
		return nil, event.Errorf(event.CodeInvalid, `%s: invalid JSON: %v; a string needs double quotes, as in "text"`, name, err)
	}
	return []byte(text), nil
}

// required returns the text of an argument that must not be empty.
func required(a url.Values, name string) (string, error) {
	text := strings.TrimSpace(a.Get(name))
	if text == "" {
		return "", event.Errorf(event.CodeInvalid, "%s: must not be empty", name)
	}
	return text, nil
}
