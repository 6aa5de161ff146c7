package errortext

import (
	"strings"
	"unicode/utf8"
)

// Cut shortens s to at most n bytes, and replaces invalid UTF-8.
func Cut(s string, n int) string {
	// A replacement character can be longer than the bytes that it replaces, so truncate a second time.
	return truncate(strings.ToValidUTF8(truncate(s, n), "\uFFFD"), n)
}

// truncate returns at most n bytes of s, without splitting a character.
func truncate(s string, n int) string {
	if len(s) > n {
		for n > 0 && !utf8.RuneStart(s[n]) {
			n--
		}
		s = s[:n]
	}
	return s
}
