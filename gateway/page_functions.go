package gateway

import (
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"math/big"
	"path"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/internal/base/zones"
)

// formatFunctions show values in pages. The value comes last, so that a pipeline can pass it on.
//
// One odd value must not break a whole list. So a function that formats shows nothing for a missing
// value, and shows a value unchanged if it cannot read it. Only the page's own mistakes are errors.
var formatFunctions = template.FuncMap{
	"date": formatDate, "zone": inZone, "ago": ago, "now": func() time.Time { return time.Now().UTC() },
	"number": formatNumber, "size": formatSize, "plural": plural,
	"add": sum, "sub": subtract, "mul": multiply, "div": divide, "mod": modulo,
	"default": orDefault, "truncate": truncate, "json": toJSON, "dict": dict,
}

// unchanged returns a value as a page would show it.
func unchanged(v any) string {
	if v == nil {
		return ""
	}
	return fmt.Sprint(v)
}

// timeLayouts are RFC 3339, and the texts of a browser's fields for dates and times.
var timeLayouts = []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, time.DateOnly}

// timeOf reads a time, a text, or seconds since 1970. It never uses the zone of the machine, so that all
// gateways show the same.
func timeOf(v any) (time.Time, bool) {
	switch v := v.(type) {
	case time.Time:
		if v.Location() == time.Local {
			v = v.UTC()
		}
		return v, true
	case string:
		for _, layout := range timeLayouts {
			if t, err := time.ParseInLocation(layout, v, time.UTC); err == nil {
				return t, true
			}
		}
		return time.Time{}, false
	}
	const year10000 = 253402300800
	if n := ratOf(v); n != nil {
		if seconds, _ := n.Float64(); -year10000 < seconds && seconds < year10000 {
			return time.UnixMilli(int64(seconds * 1000)).UTC(), true
		}
	}
	return time.Time{}, false
}

// formatTime applies format to a value that is a time. The zero time, as of a run that has not ended, is missing.
func formatTime(v any, format func(time.Time) string) string {
	switch t, ok := timeOf(v); {
	case !ok:
		return unchanged(v)
	case t.IsZero():
		return ""
	default:
		return format(t)
	}
}

func formatDate(layout string, v any) string {
	return formatTime(v, func(t time.Time) string { return t.Format(layout) })
}

// inZone returns a time in a zone. A date without a time stays the same day.
func inZone(name string, v any) (any, error) {
	// Zones stay in memory by their names, and a visitor may choose the name. So only one spelling counts.
	if name != "" && name != path.Clean(name) {
		return nil, fmt.Errorf("time zone %q: %w", name, zones.ErrUnknown)
	}
	zone, err := zones.Load(name)
	if err != nil {
		return nil, fmt.Errorf("time zone %q: %w", name, err)
	}
	text, _ := v.(string)
	if day, err := time.ParseInLocation(time.DateOnly, text, zone); err == nil {
		if day.Format(time.DateOnly) != text { // the change to summer time has skipped midnight
			day = day.Add(time.Hour)
		}
		return day, nil
	}
	if t, ok := timeOf(v); ok {
		return t.In(zone), nil
	}
	return v, nil
}

// timeUnits have their lengths in seconds.
var timeUnits = []struct {
	name    string
	seconds int64
}{{"year", 365 * 86400}, {"month", 30 * 86400}, {"day", 86400}, {"hour", 3600}, {"minute", 60}}

// ago returns how far a time is from now, in its largest unit.
func ago(v any) string {
	return formatTime(v, func(t time.Time) string {
		format, seconds := "%s ago", time.Now().Unix()-t.Unix()
		if seconds < 0 {
			format, seconds = "in %s", -seconds
		}
		for _, unit := range timeUnits {
			if n := seconds / unit.seconds; n > 0 {
				return fmt.Sprintf(format, plural(unit.name, unit.name+"s", n))
			}
		}
		return "just now"
	})
}

// orDefault replaces a missing value, and an empty text, list or object. Unlike or, it keeps 0 and false.
func orDefault(fallback, v any) any {
	switch r := reflect.ValueOf(v); r.Kind() {
	case reflect.Invalid:
		return fallback
	case reflect.String, reflect.Slice, reflect.Map:
		if r.Len() == 0 {
			return fallback
		}
	}
	return v
}

// truncate cuts a text to most characters, of which the last is an ellipsis.
func truncate(most int, v any) string {
	text := []rune(unchanged(v))
	if len(text) <= most {
		return string(text)
	}
	return strings.TrimSpace(string(text[:max(most-1, 0)])) + "…"
}

// toJSON returns a value as JSON. Scripts get it as a value, and all other places as escaped text. It
// cannot end a script, because json.Marshal escapes angle brackets.
func toJSON(v any) (template.JS, error) {
	text, err := json.Marshal(v)
	return template.JS(text), err
}

// dict makes an object of names and values, for a template that needs several.
func dict(pairs ...any) (map[string]any, error) {
	made := map[string]any{}
	for i := 0; i < len(pairs); i += 2 {
		name, ok := pairs[i].(string)
		if !ok || i+1 == len(pairs) {
			return nil, errors.New(`give names and values in pairs, such as "title" .title`)
		}
		made[name] = pairs[i+1]
	}
	return made, nil
}

// maxNumberText is the longest number that functions read, in characters. It fits every float64. A visitor's
// number of a million digits would take seconds.
const maxNumberText = 1000

// ratOf returns a number, or the number in a text, as its decimal digits say: 0.1 is exactly a tenth. It
// returns nil for other values.
func ratOf(v any) *big.Rat {
	var text string
	switch v := v.(type) {
	case string:
		text = v
	case large:
		text = string(v)
	default:
		if exact(v) != nil {
			text = fmt.Sprint(v)
		}
	}
	if len(text) > maxNumberText {
		return nil
	}
	n, _ := new(big.Rat).SetString(eventdata.ReadNumber(strings.TrimSpace(text), true)) // readNumber bounds the exponent
	return n
}

// numberSample is how a page wants a thousand to look. Its groups are the mark between thousands, the
// decimal mark, and the decimal places.
var numberSample = regexp.MustCompile(`^1(\D?)000(?:(\D)(0{1,20}))?$`)

// formatNumber shows a number like a sample such as "1,000.00". Without a sample it keeps all decimal places.
func formatNumber(arguments ...any) (string, error) {
	if len(arguments) < 1 || len(arguments) > 2 {
		return "", errors.New(`give a value, and before it an optional sample such as "1,000.00"`)
	}
	v := arguments[len(arguments)-1]
	group, point, places := ",", ".", -1
	if len(arguments) == 2 {
		sample := numberSample.FindStringSubmatch(unchanged(arguments[0]))
		if sample == nil {
			return "", fmt.Errorf(`the sample %q must be the number 1000, such as "1,000.00", "1.000,0" or "1000"`, unchanged(arguments[0]))
		}
		group, point, places = sample[1], sample[2], len(sample[3])
	}
	n := ratOf(v)
	if n == nil {
		return unchanged(v), nil
	}
	if places < 0 {
		places, _ = n.FloatPrec()
	}
	text, negative := strings.CutPrefix(n.FloatString(places), "-") // halves are rounded away from zero
	digits, fraction, hasFraction := strings.Cut(text, ".")
	var b strings.Builder
	if negative && strings.Trim(text, "0.") != "" {
		b.WriteByte('-')
	}
	for i, digit := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			b.WriteString(group)
		}
		b.WriteRune(digit)
	}
	if hasFraction {
		b.WriteString(point + fraction)
	}
	return b.String(), nil
}

// formatSize shows a number of bytes with up to one decimal place, such as 1.5 MiB.
func formatSize(v any) string {
	n := ratOf(v)
	if n == nil {
		return unchanged(v)
	}
	size, _ := n.Float64()
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	for len(units) > 1 && max(size, -size) >= 1023.95 { // more would be rounded to 1024.0
		size, units = size/1024, units[1:]
	}
	return strings.TrimSuffix(strconv.FormatFloat(size, 'f', 1, 64), ".0") + " " + units[0]
}

// plural shows a count with its noun. A missing count is 0.
func plural(one, many string, count any) string {
	text, _ := formatNumber(orDefault(0, count)) // it has no sample
	if text == "1" {
		return text + " " + one
	}
	return text + " " + many
}

// arithmetic makes a function of two or more numbers. A missing value or an empty text counts as 0. The
// result is missing if a value is no number, or if step returns nil.
func arithmetic(step func(result, a, b *big.Rat) *big.Rat) func(a, b any, more ...any) any {
	return func(a, b any, more ...any) any {
		result := ratOf(orDefault(0, a))
		for _, v := range append([]any{b}, more...) {
			n := ratOf(orDefault(0, v))
			if result == nil || n == nil {
				return nil
			}
			result = step(new(big.Rat), result, n)
		}
		switch {
		case result == nil:
			return nil
		case result.IsInt():
			return numberOf(json.Number(result.Num().String()))
		}
		f, _ := result.Float64()
		return decimal(f)
	}
}

var (
	sum      = arithmetic((*big.Rat).Add)
	subtract = arithmetic((*big.Rat).Sub)
	multiply = arithmetic((*big.Rat).Mul)
	divide   = arithmetic(func(result, a, b *big.Rat) *big.Rat {
		if b.Sign() == 0 {
			return nil
		}
		return result.Quo(a, b)
	})
	modulo = arithmetic(func(result, a, b *big.Rat) *big.Rat {
		if b.Sign() == 0 || !a.IsInt() || !b.IsInt() {
			return nil
		}
		return result.SetInt(new(big.Int).Mod(a.Num(), b.Num()))
	})
)
