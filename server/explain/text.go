package explain

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
)

const previewRunes = 100

// Fact is one line of a description. A fact without a name continues the fact before it.
type Fact struct{ Name, Value string }

// Facts is a description.
type Facts []Fact

// add adds a fact, unless its value is the empty string.
func (f *Facts) add(name string, value any) {
	if value != "" {
		*f = append(*f, Fact{name, fmt.Sprint(value)})
	}
}

// Printable makes text from others harmless for a terminal: characters that are not
// Printable become escapes.
func Printable(s string) string {
	if !strings.ContainsFunc(s, shell.Invisible) && utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		if r == utf8.RuneError && n == 1 || shell.Invisible(r) {
			quoted := strconv.QuoteToASCII(s[:n])
			b.WriteString(quoted[1 : len(quoted)-1])
		} else {
			b.WriteRune(r)
		}
		s = s[n:]
	}
	return b.String()
}

// Preview is the beginning of an event's data on one line.
func Preview(data []byte) string {
	switch {
	case data == nil:
		return "-"
	case !utf8.Valid(data):
		return fmt.Sprintf("(%d bytes)", len(data))
	}
	s := string(data[:min(len(data), utf8.UTFMax*previewRunes)])
	if runes := []rune(s); len(runes) > previewRunes || len(s) < len(data) {
		s = string(runes[:min(len(runes), previewRunes)]) + "…"
	}
	return Printable(s)
}

// ShellWord quotes a flag's value. For an argument, use shell.Command.
func ShellWord(id string) string {
	return shell.Word(id)
}

// Time is a time in UTC, to the millisecond.
func Time(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// ExactTime is Time with all digits, so that a search at that time finds the very change that has it.
func ExactTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000000000Z") }

// ErrorText is the text of an error without its code.
func ErrorText(err error) string {
	return strings.Replace(err.Error(), string(event.CodeOf(err))+": ", "", 1)
}

// ShortDuration is a duration with some three digits.
func ShortDuration(d time.Duration) string {
	switch {
	case d >= 10*time.Minute:
		d = d.Round(time.Second)
	case d >= 10*time.Second:
		d = d.Round(100 * time.Millisecond)
	case d >= time.Second:
		d = d.Round(10 * time.Millisecond)
	default:
		d = d.Round(100 * time.Microsecond)
	}
	return event.FormatDays(d)
}

// UnlessNone is a duration, empty for none.
func UnlessNone(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return event.FormatDays(d)
}

// JoinDurations is a list of durations for people.
func JoinDurations(list []time.Duration, separator string) string {
	texts := make([]string, len(list))
	for i, d := range list {
		texts[i] = event.FormatDays(d)
	}
	return strings.Join(texts, separator)
}
