package waits

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// wants reports whether an event comes after the wait's position and matches the wait.
func (a *Awaited) wants(e *core.Appended, h *event.Header, plainNumbers bool) (bool, error) {
	if e.Position <= a.behind {
		return false, nil
	}
	return a.selects(e, h, plainNumbers)
}

// selects reports whether an event matches the wait, regardless of the event's position. If plainNumbers is true, a
// number in the event's data also matches its plain form.
func (a *Awaited) selects(e *core.Appended, h *event.Header, plainNumbers bool) (bool, error) {
	if !strings.HasPrefix(e.Stream, string(a.Prefix)) {
		return false, nil
	}
	match, _, _, err := runop.ParseMatch(a.Match)
	if err != nil {
		return false, rows.ErrCorrupt
	}
	for name, want := range match {
		if got, plain, ok := valueOf(e, h, name, plainNumbers); !ok || want != got && want != plain {
			return false, nil
		}
	}
	if len(a.Filter) == 0 {
		return true, nil
	}
	f, err := event.ParseFilter(a.Filter)
	if err != nil {
		return false, rows.ErrCorrupt
	}
	return f.Matches(h), nil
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
