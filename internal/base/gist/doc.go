// Package gist reduces errors to the words by which people tell their causes apart.
package gist

import "strings"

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
