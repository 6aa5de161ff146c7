package show

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/base/shell"
)

// Different data must look different. So hidden characters become escapes, and text must not pass for an escape.

// isHidden reports whether a character is invisible, or changes the direction of the text after it.
func isHidden(r rune) bool { return r != '\n' && r != '\t' && r != '\r' && shell.Invisible(r) }

// escapeOf returns a character's escape in JSON.
func escapeOf(r rune) string {
	if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
		return fmt.Sprintf(`\u%04x\u%04x`, high, low)
	}
	return fmt.Sprintf(`\u%04x`, r)
}

// Visible replaces hidden characters with their escapes, and invalid bytes with U+FFFD.
func Visible(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isHidden) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if isHidden(r) {
			b.WriteString(escapeOf(r))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

var escapePattern = regexp.MustCompile(`\\u[0-9a-f]{4}`)

// plainText is Visible for text that is not JSON. It also escapes a backslash that would pass for the start of an escape.
func plainText(text string) string {
	text = escapePattern.ReplaceAllStringFunc(text, func(found string) string {
		code, _ := strconv.ParseUint(found[2:], 16, 16) // four digits
		if code == '\\' || shell.Invisible(rune(code)) {
			return escapeOf('\\') + found[1:]
		}
		return found
	})
	return strings.ReplaceAll(Visible(text), "\r", escapeOf('\r'))
}

// ShortText is Short for templates, which would show a NUL as U+FFFD.
func ShortText(n int, text string) string { return plainText(Short(n, text)) }

// A line still breaks after its \n, so that long texts stay readable.
var stringEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", "\\n\n", "\r", `\r`, "\t", `\t`)

// jsonText returns a string as it stands between quotes in JSON.
func jsonText(text string) string { return Visible(stringEscapes.Replace(text)) }

var takesNoMarkup = regexp.MustCompile(`^<(title|option|textarea|text|tspan)[ >]`)

// MarkHidden is Visible for a finished page. It highlights the escapes, so that a name with a hidden
// character differs from a name that spells out the escape. Templates have escaped all < and > of the data.
func MarkHidden(html string) string {
	if !strings.ContainsFunc(html, isHidden) {
		return Visible(html)
	}
	var b strings.Builder
	tag, inText := 0, true
	for i, r := range html {
		switch r {
		case '<':
			tag, inText = i, false
		case '>':
			inText = !takesNoMarkup.MatchString(html[tag : i+1])
		}
		if inText && isHidden(r) {
			b.WriteString("<mark>" + escapeOf(r) + "</mark>")
		} else {
			b.WriteRune(r)
		}
	}
	return Visible(b.String())
}
