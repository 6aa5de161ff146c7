package gist

import (
	"slices"
	"strings"
)

// Error returns the "TYPE: MESSAGE" of a workflow's error for people. Go code that wraps an error repeats its type
// in the message, and the type "error" says nothing. The recorded text must stay, since replayed code may use it.
func Error(text string) string {
	parts := strings.Split(text, ": ")
	if len(parts) == 1 {
		return text
	}
	typ, last := parts[0], parts[len(parts)-1]
	kept := slices.DeleteFunc(parts[1:len(parts)-1], func(part string) bool { return part == typ })
	message := strings.Join(append(kept, last), ": ")
	if typ == "error" {
		return message
	}
	if typ == "edri.panic" || typ == reasonPanic {
		if text, ok := exception(message); ok {
			return text
		}
	}
	return typ + ": " + message
}
