package engine

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/spans"
)

// trace is the trace of a start or an advance. Apply only copies it into the first event of a history, where
// workers read it. It makes no span.
type trace struct{ parent, state []byte }

func (t trace) given() bool { return len(t.parent)+len(t.state) > 0 }

// traceOf returns the encoded attributes for the first event of a new run; nil: it has no valid trace.
// A run that another run starts has the trace of that run's advance.
func (x *execution) traceOf(o *startOp, from origin) []byte {
	t := o.trace
	if !t.given() && cmp.Or(from.parent, from.before, from.sender) != nil {
		t = x.trace
	}
	if !t.given() {
		return nil
	}
	return spans.AppendAttributes(nil, spans.Parse(string(t.parent), string(t.state)))
}
