package show

import (
	"fmt"
	"hash/fnv"
	"html/template"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/server/explain"
)

// Link returns the address of a page. pairs are the names and values of its parameters.
func Link(path string, pairs ...any) string { return Address(Base+path, SetPairs(url.Values{}, pairs)) }

// Address joins a path and its parameters.
func Address(path string, query url.Values) string {
	if len(query) == 0 {
		return path
	}
	return path + "?" + strings.ReplaceAll(query.Encode(), "%2F", "/") // names are easier to read with their slashes
}

// SetPairs changes values by pairs of name and value. An empty value removes its name.
func SetPairs(values url.Values, pairs []any) url.Values {
	for i := 0; i+1 < len(pairs); i += 2 {
		if name, value := TextOf(pairs[i]), TextOf(pairs[i+1]); value == "" {
			values.Del(name)
		} else {
			values.Set(name, value)
		}
	}
	return values
}

// TextOf writes any value. It returns "" for nil.
func TextOf(value any) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

// RowID returns an HTML id that stays the same for the same parts.
func RowID(parts ...any) string {
	hash := fnv.New64a()
	for _, part := range parts {
		fmt.Fprint(hash, part, "\x00")
	}
	return "r" + strconv.FormatUint(hash.Sum64(), 36)
}

// floatOf converts a number of any type.
func floatOf(n any) float64 { return reflect.ValueOf(n).Convert(reflect.TypeFor[float64]()).Float() }

// Number writes an integer of any type with commas: 1,234.
func Number(n any) string {
	digits := fmt.Sprintf("%d", n)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Rounded writes a number with about three digits.
func Rounded(f float64) string {
	if f >= 99.5 {
		return Number(int64(f + 0.5))
	}
	if f > 0 && f < 0.1 {
		return strconv.FormatFloat(f, 'g', 1, 64)
	}
	return strings.TrimSuffix(strconv.FormatFloat(f, 'f', 1, 64), ".0")
}

// ByteSize writes a number of bytes in its largest unit.
func ByteSize(n any) string {
	size, units := floatOf(n), []string{"B", "KiB", "MiB", "GiB", "TiB"}
	for size >= 1024 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return Rounded(size) + " " + units[0]
}

// Duration writes a duration in its largest unit.
func Duration(d time.Duration) string {
	if d < 0 {
		return "−" + Duration(-max(d, -1<<62))
	}
	for _, unit := range []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, " d"}, {time.Hour, " h"}, {time.Minute, " min"}, {time.Second, " s"}} {
		if d >= 10*unit.size {
			return Number(int64(d/unit.size)) + unit.name
		}
		if d >= unit.size {
			return Rounded(float64(d)/float64(unit.size)) + unit.name
		}
	}
	return Rounded(float64(d.Round(10*time.Microsecond))/float64(time.Millisecond)) + " ms"
}

// Plural counts: "1 run", "1,200 runs". many is the plural, if it is not one with an s.
func Plural(n any, one string, many ...string) string {
	switch {
	case floatOf(n) == 1:
		return "1 " + one
	case len(many) > 0:
		return Number(n) + " " + many[0]
	}
	return Number(n) + " " + one + "s"
}

// Short cuts a text after n characters.
func Short(n int, text string) string {
	for i := range text {
		n--
		if n < 0 {
			return text[:i] + "…"
		}
	}
	return text
}

// ExactLayout is a form that every field, filter and command reads. It drops no digit, so that a search at the time of
// a change finds that change.
const ExactLayout = "2006-01-02 15:04:05.999999999Z07:00"

// Exact writes a time in UTC with all its digits.
func Exact(t time.Time) string { return t.UTC().Format(ExactLayout) }

// Ago shows a time relative to now, and the exact time on hover.
func Ago(t time.Time) template.HTML {
	if t.IsZero() {
		return "–"
	}
	d, text := time.Since(t), "now"
	for _, unit := range []time.Duration{time.Second, time.Minute, time.Hour, 24 * time.Hour} {
		if d >= unit {
			text = Duration(d.Truncate(unit))
		} else if d <= -unit { // a new timer of two days is not due "in 1 d"
			text = Duration(d.Abs().Round(unit))
		}
	}
	if d >= time.Second {
		text += " ago"
	} else if d <= -time.Second {
		text = "in " + text
	}
	return template.HTML(`<time datetime="` + explain.Time(t) + `" title="` + Exact(t) + `">` + text + `</time>`)
}

// Command shows a command line with a button that copies it.
func Command(line string) template.HTML {
	if line == "" {
		return ""
	}
	return template.HTML(`<div class="command"><code>` + template.HTMLEscapeString(line) +
		`</code><button type="button" data-copy aria-label="Copy the command">Copy</button></div>`)
}

// Status is a state as a pill shows it. Tone is good, warn, bad, busy or empty.
type Status struct{ Text, Tone string }

// Words returns the text of a state such as timed_out for people.
func (s Status) Words() string { return strings.ReplaceAll(s.Text, "_", " ") }

// Sentence writes the first letter of a text in upper case.
func Sentence(text string) string {
	first, n := utf8.DecodeRuneInString(text)
	if n == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + text[n:]
}

// Base begins every path of the console.
const Base = "/console/"
