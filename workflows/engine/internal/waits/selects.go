package waits

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// conditions are those of a wait, decoded.
type conditions struct {
	prefix string
	match  map[string]string
	filter event.Filter
}

func (a *Awaited) conditions() (c conditions, err error) {
	c.prefix = string(a.Prefix)
	c.match, _, _, err = runop.ParseMatch(a.Match)
	if err == nil && len(a.Filter) > 0 {
		c.filter, err = event.ParseFilter(a.Filter)
	}
	if err != nil {
		return c, rows.ErrCorrupt
	}
	return c, nil
}

// selects reports whether an event matches the wait, regardless of the event's position. If plainNumbers is true, a
// number in the event's data also matches its plain form.
func (c *conditions) selects(e *core.Appended, h *event.Header, plainNumbers bool) bool {
	if !strings.HasPrefix(e.Stream, c.prefix) || !c.filter.Matches(h) {
		return false
	}
	for name, want := range c.match {
		if got, plain, ok := valueOf(e, h, name, plainNumbers); !ok || want != got && want != plain {
			return false
		}
	}
	return true
}

// valueOf returns the value of the named field of an event. The name is "subject", "source", "id", "stream", an
// extension, or a JSON pointer into the data. The second result is the same value, except that a number in the data is
// normalized by PlainNumber if plainNumbers is true.
func valueOf(e *core.Appended, h *event.Header, name string, plainNumbers bool) (value, plain string, ok bool) {
	isNumber := false
	switch {
	case name == "stream":
		value, ok = e.Stream, true
	case strings.HasPrefix(name, "/"):
		value, isNumber, ok = jsonread.Pointed(h.Data, name)
	default:
		value, ok = h.Attribute(name)
	}
	if isNumber && plainNumbers {
		return value, PlainNumber(value), true
	}
	return value, value, ok
}
