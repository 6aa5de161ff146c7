// Package gist reduces errors to the words by which people tell their causes apart.
package gist

import (
	"path"
	"slices"
	"strings"
)

// Of is the same for messages that differ only in numbers, times, addresses and most ids. Error codes, such as
// an HTTP status, count. They come first, since a caller may cut the gist.
func Of(message string) string {
	return strings.Join(append(codes(message), words(message)...), " ")
}

// words replaces each word that has a digit or an @. In JSON without spaces, each member is a word.
func words(message string) []string {
	list := strings.Fields(strings.ReplaceAll(message, `,"`, `, "`))
	for i, word := range list {
		if strings.ContainsAny(word, "0123456789@") {
			list[i] = "#"
		}
	}
	return list
}

// Fault describes the fault that has paused a run. An exception's type comes first.
func Fault(reason, text string) string {
	if text == "" {
		return ""
	}
	if exception, ok := Exception(text); ok && reason == "panic" {
		return exception
	}
	return reason + ": " + text
}

// Exception returns "TYPE: MESSAGE (FILE:LINE)" for the text "FILE:LINE: TYPE: MESSAGE". Workers in Python and
// TypeScript report an exception with that text, and the history records it as a panic.
func Exception(text string) (_ string, ok bool) {
	place, exception, found := strings.Cut(text, ": ")
	file, hasLine := strings.CutSuffix(strings.TrimRight(place, "0123456789"), ":")
	if !found || !hasLine || !slices.Contains(scripts, path.Ext(file)) {
		return "", false
	}
	return exception + " (" + place[strings.LastIndexAny(place, `/\`)+1:] + ")", true
}

var scripts = []string{".py", ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"}
