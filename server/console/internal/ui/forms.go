package ui

import (
	"encoding/json"
	"net/url"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/callkey"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
)

// Needs returns an action's Needs: one right on the object that the argument "name" names.
func Needs(verb core.Verb, object core.Object) func(url.Values) []core.Right {
	return func(a url.Values) []core.Right { return Rights(verb, object, a.Get("name")) }
}

// NoteField is the optional note that a change records.
var NoteField = Field{Name: "note", Label: "Note", Hint: "optional; tells others why"}

// WithFlags gives a command the arguments with these names as flags.
func WithFlags(c shell.Command, a url.Values, names ...string) shell.Command {
	for _, name := range names {
		c = c.Flag(name, a.Get(name))
	}
	return c
}

// NumberOf reads an argument that is a number. It returns 0 for an absent argument.
func NumberOf(a url.Values, name string) (uint64, error) {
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

// JSONOf reads an argument that is JSON. It returns nil for an empty argument.
func JSONOf(a url.Values, name string) ([]byte, error) {
	text := strings.TrimSpace(a.Get(name))
	if text == "" {
		return nil, nil
	}
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil {
		return nil, event.Errorf(event.CodeInvalid, `%s: invalid JSON: %v; a string needs double quotes, as in "text"`, name, err)
	}
	return []byte(text), nil
}

// Required returns the text of an argument that must not be empty.
func Required(a url.Values, name string) (string, error) {
	text := strings.TrimSpace(a.Get(name))
	if text == "" {
		return "", event.Errorf(event.CodeInvalid, "%s: must not be empty", name)
	}
	return text, nil
}

// CommitOnce commits an operation under the action's key. It has no result if an earlier request has committed it, even
// through another node or before a restart.
func (v *Visit) CommitOnce(op client.Op) (r client.OpResult, repeated bool, _ error) {
	result, err := v.Client.Commit(v.Ctx, client.OnceOp(client.Once{Key: v.Once, Keep: callkey.Life}), op)
	if _, used := client.UsedAt(err); used {
		return r, true, nil
	}
	if err != nil {
		if violations := event.AsError(err).Violations; len(violations) == 1 {
			return r, false, violations[0].Err // the user knows of one operation only
		}
		return r, false, err
	}
	return result.Results[1], false, nil
}

// ParsePosition reads a position, with or without commas.
func ParsePosition(text string) (event.Position, error) {
	n, err := strconv.ParseUint(strings.ReplaceAll(text, ",", ""), 10, 64)
	if err != nil || n == 0 {
		return 0, event.Errorf(event.CodeInvalid, "%q is not a position: 1, 2, 3 and so on", show.Short(40, text))
	}
	return event.Position(n), nil
}

// ErrorOf drops the value of a call.
func ErrorOf[T any](_ T, err error) error { return err }

// UnlessHidden returns nil for the errors of events that are deleted, or that the reader may not see.
func UnlessHidden(err error) error {
	if code := event.CodeOf(err); code == event.CodeDenied || code == event.CodeCompacted {
		return nil
	}
	return err
}
