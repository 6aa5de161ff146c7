package managers

import "github.com/edri-io/edri/event"

// StreamCheck is a condition on a stream to which the effects need not append.
type StreamCheck struct {
	Stream string
	// Expected is as in Append, but must not be event.ExpectAny.
	Expected event.Expected
}

// CheckStream lets the effects be committed only if a stream is as expected before any of them.
// Otherwise the attempt fails, as it does for Append.Expected. It needs the right to read the stream.
func (e *Effects) CheckStream(stream string, expected event.Expected) {
	addEffect(&e.Checks, StreamCheck{Stream: stream, Expected: expected})
}

// check adds a worker's item with checkOnly to the effects.
func (w *workerAppend) check(e *Effects) error {
	if w.Event != nil || !w.At.IsZero() || w.Expected.orAny() == event.ExpectAny {
		return event.Errorf(event.CodeInvalid, "checkOnly needs a revision or exists in expected, and takes neither event nor at")
	}
	e.CheckStream(string(w.Stream), w.Expected.value)
	return checkNames(w.Stream)
}
