package listing

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// ParseFilter parses a filter, and returns nil for an empty filter. An error has the code event.CodeInvalid and names
// the column, counted in characters from 1.
func ParseFilter(text string, declared map[string][]attr.Type, now time.Time) (*condition, error) {
	return filter.Parse("filter", text, conditionBuilder{declared, now})
}

// conditionBuilder builds conditions on the fields of runs for filter.Parse.
type conditionBuilder struct {
	declared map[string][]attr.Type
	now      time.Time // the reference for relative times
}

// Join implements filter.Builder.
func (conditionBuilder) Join(op filter.Op, parts ...*condition) *condition {
	return &condition{op: op, parts: parts}
}

// Compare implements filter.Builder.
func (b conditionBuilder) Compare(field filter.Token, op filter.Op, values []filter.Token) (*condition, error) {
	c := &condition{op: op, field: field.Text}
	if slices.Contains(shadowable, "."+c.field) && len(b.declared[c.field]) == 0 {
		c.field = "." + c.field
	}
	types := fieldTypes(c.field, b.declared)
	if len(types) == 0 {
		return nil, field.Errorf("%s is neither a field nor an attribute that a workflow declares", c.field)
	}
	for _, t := range values {
		if err := b.addValue(c, t, types); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// addValue adds the token to the condition, as a value of each type that fits.
func (b conditionBuilder) addValue(c *condition, t filter.Token, types []attr.Type) error {
	if t.Kind == filter.Word && t.Text == "null" {
		return t.Errorf("%s is never null; write exists %[1]s, or not exists %[1]s", strings.TrimPrefix(c.field, "."))
	}
	if c.field == fieldOfStatus && c.op == filter.Equal {
		written := t.Text
		t.Text = strings.ToLower(t.Text) // The API's JSON writes statuses in capitals.
		if t.Text != pausedStatus && !slices.Contains(rows.Statuses[1:], run.Status(t.Text)) {
			return t.Errorf("there is no status %q; there are %s", written, statusNames())
		}
	}
	if err := event.CheckUpperBound(t.Text); err != nil && c.op == filter.LessEqual && types[0] == attr.TypeTime {
		return t.Errorf("%s", event.AsError(err).Message)
	}
	found := false
	for _, typ := range types {
		v, ok := tokenValue(t, typ, b.now)
		if !ok || typ == attr.TypeBool && c.op != filter.Equal || typ != attr.TypeString && c.op >= filter.Prefix {
			continue
		}
		found = true
		if !slices.Contains(c.values, v) {
			c.values = append(c.values, v)
		}
	}
	if !found {
		hint := ""
		if t.Kind == filter.Word && types[0] == attr.TypeString {
			hint = "; write a text in quotation marks"
		}
		if types[0] == attr.TypeTime {
			hint = `; write a time as "2026-12-18 10:00", or as how long ago, such as "1d"`
		}
		return t.Errorf("%s is no value that %s, a %s, can be compared with so%s", t.Text, strings.TrimPrefix(c.field, "."), attr.TypeNames[types[0]], hint)
	}
	return nil
}

// statusNames lists the statuses that a filter takes.
func statusNames() string {
	var names []string
	for _, s := range rows.Statuses[1:] {
		names = append(names, string(s))
	}
	return strings.Join(names, ", ") + " and " + pausedStatus
}

// tokenValue converts a token to a value of a type.
func tokenValue(t filter.Token, typ attr.Type, now time.Time) (attr.Value, bool) {
	switch {
	case typ == attr.TypeString && t.Kind == filter.Text:
		return t.Text, true
	case typ == attr.TypeTime && t.Kind == filter.Text:
		at, ok := parseTime(t.Text, now)
		return at, ok
	case typ == attr.TypeNumber && t.Kind == filter.Number:
		f, err := strconv.ParseFloat(t.Text, 64)
		if strings.Trim(t.Text, "0123456789+-.eE") != "" || err != nil {
			return nil, false
		}
		return attr.NumberValue(t.Text, f), true
	case typ == attr.TypeBool && t.Kind == filter.Word && (t.Text == "true" || t.Text == "false"):
		return t.Text == "true", true
	}
	return nil, false
}
