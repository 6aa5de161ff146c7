package spans

import (
	"maps"
	"net/http"
	"strings"

	"github.com/edri-io/edri/event"
)

// The headers of W3C Trace Context, and the limit of each.
const (
	ParentHeader = "Traceparent"
	StateHeader  = "Tracestate"
	MaxBytes     = 512
)

// Context names a span, as the headers of W3C Trace Context do. The zero Context names none.
type Context struct{ Parent, State string }

// IsZero reports whether c names no span.
func (c Context) IsZero() bool { return c.Parent == "" }

// SameTrace reports whether two contexts name spans of one trace.
func (c Context) SameTrace(other Context) bool {
	return !c.IsZero() && !other.IsZero() && c.Parent[3:35] == other.Parent[3:35]
}

// Parse returns the zero Context for an invalid parent. It drops a state that is too long or not printable.
// Apply calls it, so its rules never change.
func Parse(parent, state string) Context {
	if !isParent(parent) {
		return Context{}
	}
	if !isText(state) {
		state = ""
	}
	return Context{parent, state}
}

// isParent checks version, trace ID, parent ID, flags, and the fields of later versions.
func isParent(text string) bool {
	const size = len("00-0123456789abcdef0123456789abcdef-0123456789abcdef-01")
	if len(text) < size || text[2] != '-' || text[35] != '-' || text[52] != '-' {
		return false
	}
	version, trace, parent, flags, more := text[:2], text[3:35], text[36:52], text[53:size], text[size:]
	if more != "" && (version == "00" || more[0] != '-' || !isText(text) || strings.Contains(more, " ")) {
		return false
	}
	return isHex(version) && isHex(trace) && isHex(parent) && isHex(flags) &&
		version != "ff" && strings.Trim(trace, "0") != "" && strings.Trim(parent, "0") != ""
}

func isHex(text string) bool { return strings.Trim(text, "0123456789abcdef") == "" }

func isText(text string) bool {
	return len(text) <= MaxBytes && !strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c > '~' })
}

// OfHeader returns the context that a request carries.
func OfHeader(h http.Header) Context {
	if parent := h[ParentHeader]; len(parent) == 1 {
		return Parse(parent[0], strings.Join(h[StateHeader], ","))
	}
	return Context{}
}

// OfEvent returns the context that an event carries.
func OfEvent(e *event.Event) Context {
	parent, ok := e.Extensions[event.AttrTraceParent]
	if !ok {
		return Context{}
	}
	if state, ok := e.Extensions[event.AttrTraceState]; ok {
		return Parse(parent.String(), state.String())
	}
	return Parse(parent.String(), "")
}

// Fill gives an event the context, unless it has a traceparent or a tracestate.
func (c Context) Fill(e *event.Event) {
	_, parent := e.Extensions[event.AttrTraceParent]
	if _, state := e.Extensions[event.AttrTraceState]; !parent && !state {
		c.Set(e)
	}
}

// Set gives an event the context, if there is room for it. The event gets a new map of extensions.
func (c Context) Set(e *event.Event) {
	const others = 4 // subject, time, datacontenttype and dataschema
	if c.IsZero() || len(e.Extensions)+others+reservedAttributes > event.MaxAttributes {
		return
	}
	size := 0
	for name, v := range e.Extensions {
		size += len(name) + len(v.String())
	}
	if size > event.MaxAttributesBytes-reservedBytes {
		return
	}
	extensions := make(map[string]event.Value, len(e.Extensions)+2)
	maps.Copy(extensions, e.Extensions)
	extensions[event.AttrTraceParent] = event.String(c.Parent)
	delete(extensions, event.AttrTraceState)
	if c.State != "" {
		extensions[event.AttrTraceState] = event.String(c.State)
	}
	e.Extensions = extensions
}

// The room that an event must have for a context: its two attributes, and the kind, which may be set later.
const (
	reservedAttributes = 3
	reservedBytes      = 8 << 10
)
