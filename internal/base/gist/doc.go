// Package gist reduces errors to the words by which people tell their causes apart.
package gist

import (
	"path"
	"slices"
	"strings"
)

// Of replaces each word that has a digit or an @: numbers, times, addresses and most ids.
func Of(message string) string {
	words := strings.Fields(message)
	for i, word := range words {
		if strings.ContainsAny(word, "0123456789@") {
			words[i] = "#"
		}
	}
	return strings.Join(words, " ")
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
