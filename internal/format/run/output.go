package run

import (
	"encoding/json"

	"github.com/edri-io/edri/internal/format/runoutput"
)

// OutputPart is one piece of the live output that a run's steps write with Output. A reader builds one list of
// items for each call of a step, and applies each part to that list.
type OutputPart struct {
	// Call identifies one call of a step, over all its attempts.
	Call string `json:"call"`
	// Step is the step's name.
	Step string `json:"step"`
	// Items are values that the step has passed to Output. Add them to the call's list.
	Items []json.RawMessage `json:"items"`
	// Replaces tells the reader to empty the call's list first, for example because the step is retried.
	Replaces bool `json:"replaces"`
	// Done says that the reader's list for this call now has all items of the attempt whose result was committed.
	Done bool `json:"done"`
	// Position is an opaque string with which a reader resumes after this part.
	Position string `json:"position"`
}

// OutputStream returns the stream of a run's output.
func OutputStream(id string) string { return runoutput.StreamPrefix + id }
