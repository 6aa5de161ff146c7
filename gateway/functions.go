package gateway

import (
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"path"
	"reflect"
	"strings"
	"time"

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
