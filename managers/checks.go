package managers

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
)

// StreamCheck is a condition on a stream to which the effects need not append.
type StreamCheck = effect.StreamCheck

// check adds a worker's item with checkOnly to the effects.
func (w *workerAppend) check(e *Effects) error {
	if w.Event != nil || !w.At.IsZero() || w.Expected.orAny() == event.ExpectAny {
		return event.Errorf(event.CodeInvalid, "checkOnly needs a revision or exists in expected, and takes neither event nor at")
	}
	e.CheckStream(string(w.Stream), w.Expected.value)
	return checkNames(w.Stream)
}
