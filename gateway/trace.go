package gateway

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/edri-io/edri/event"
)

// The headers of W3C Trace Context.
const (
	traceParent   = "Traceparent"
	traceState    = "Tracestate"
	maxTraceBytes = 512 // of each
)

// parentForm is version, trace ID, parent ID, flags, and the fields of later versions.
var parentForm = regexp.MustCompile(`^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}(-[!-~]*)?$`)

// traceOf returns the trace headers of a request as attributes of an event, or nil. It ignores invalid
// headers: a broken trace must not fail a request.
func traceOf(h http.Header) map[string]event.Value {
	parent := h[traceParent]
	if len(parent) != 1 || len(parent[0]) > maxTraceBytes || !isTraceParent(parent[0]) {
		return nil
	}
	attributes := map[string]event.Value{event.AttrTraceParent: event.String(parent[0])}
	state := strings.Join(h[traceState], ",")
	if state != "" && len(state) <= maxTraceBytes && !strings.ContainsFunc(state, func(c rune) bool { return c < ' ' || c > '~' }) {
		attributes[event.AttrTraceState] = event.String(state)
	}
	return attributes
}

func isTraceParent(text string) bool {
	m := parentForm.FindStringSubmatch(text)
	if m == nil {
		return false
	}
	version, trace, parent, more := m[1], m[2], m[3], m[4]
	return version != "ff" && (version != "00" || more == "") && strings.Trim(trace, "0") != "" && strings.Trim(parent, "0") != ""
}
