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

// Fault describes the fault that has paused a run. Workers in Python and TypeScript report an exception
// with the reason "panic" and the text "FILE:LINE: TYPE: MESSAGE". Its type then comes first.
func Fault(reason, text string) string {
	if text == "" {
		return ""
	}
	place, exception, found := strings.Cut(text, ": ")
	file, hasLine := strings.CutSuffix(strings.TrimRight(place, "0123456789"), ":")
	if reason != "panic" || !found || !hasLine || !slices.Contains(scripts, path.Ext(file)) {
		return reason + ": " + text
	}
	return exception + " (" + place[strings.LastIndexAny(place, `/\`)+1:] + ")"
}

var scripts = []string{".py", ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"}
