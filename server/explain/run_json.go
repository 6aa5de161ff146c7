package explain

import (
	"time"

	"github.com/edri-io/edri/client"
)

// FailingJSON is a run's failing step in the output of commands.
type FailingJSON struct {
	Seq      uint64 `json:"seq"`
	Name     string `json:"name"`
	Attempts int    `json:"attempts"`
	Error    string `json:"error"`
}

// OpenItemJSON is a timer, request or other item that a run waits for, in the output of commands.
type OpenItemJSON struct {
	Kind string    `json:"kind"`
	Seq  uint64    `json:"seq,omitempty"`
	Due  time.Time `json:"due,omitzero"`
	What string    `json:"what,omitempty"`
}

// OpenItemsJSON returns the open items of a run.
func OpenItemsJSON(r client.Run) (items []OpenItemJSON) {
	for _, o := range r.Open {
		items = append(items, OpenItemJSON{Kind: o.Kind, Seq: o.Seq, Due: o.Due, What: o.What})
	}
	return items
}
