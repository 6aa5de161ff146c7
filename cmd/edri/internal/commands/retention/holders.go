package retention

import (
	"fmt"
	"io"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// shownHolder is the JSON form of a holder.
type shownHolder struct {
	StreamPrefix string         `json:"stream_prefix,omitempty"`
	TypePrefix   string         `json:"type_prefix,omitempty"`
	Position     event.Position `json:"position,string"`
	Kind         string         `json:"kind"`
	Name         string         `json:"name,omitempty"`
}

func shownHolders(holders []client.RetentionHolder) (list []shownHolder) {
	for _, h := range holders {
		list = append(list, shownHolder(h))
	}
	return list
}

func writeHolders(w io.Writer, holders []client.RetentionHolder) {
	if len(holders) > 0 {
		fmt.Fprintln(w)
	}
	for _, h := range holders {
		fmt.Fprintf(w, "held: %s waits at position %d for %s\n", explain.Printable(heldText(h)), h.Position, explain.Printable(holderText(h)))
	}
}

// heldText names the retention that waits.
func heldText(h client.RetentionHolder) string {
	var parts []string
	if h.StreamPrefix != "" {
		parts = append(parts, "streams "+h.StreamPrefix+"*")
	}
	if h.TypePrefix != "" {
		parts = append(parts, "types "+h.TypePrefix+"*")
	}
	if parts == nil {
		return "the whole history"
	}
	return "the rule for " + strings.Join(parts, " and ")
}

func holderText(h client.RetentionHolder) string {
	switch {
	case h.Name == "":
		return "a " + strings.ReplaceAll(h.Kind, "_", " ")
	case h.Kind == "dead_letter":
		return "a dead letter of subscription " + h.Name
	case h.Kind == "request":
		return "the request at position " + h.Name
	}
	return h.Kind + " " + h.Name
}
