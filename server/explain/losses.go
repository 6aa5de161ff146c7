package explain

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
)

// shownRanges is how many ranges of positions a loss names for people.
const shownRanges = 5

var lossCauses = map[string]string{
	"retention": "retention deleted",
	"rule":      "a retention rule deleted",
	"purge":     "a purge deleted",
	"filter":    "a changed filter skipped",
}

// RecordedLoss says which events a subscription or link has lost, and why.
func RecordedLoss(l client.RecordedLoss) string {
	positions := rangesText(l.Positions)
	if l.By == "gap" {
		return "the other side deleted events before they were copied (its positions " + positions + ")"
	}
	count := plural.Count(l.Events, "event")
	if l.Dead {
		count = plural.Count(l.Events, "dead letter")
	}
	if l.More {
		count = "at least " + count
	}
	cause, known := lossCauses[l.By]
	if !known {
		cause = Printable(l.By) + " took"
	}
	return fmt.Sprintf("%s %s (at %s)", cause, count, positions)
}

func rangesText(ranges []client.PositionRange) string {
	var parts []string
	for i, r := range ranges {
		switch {
		case i == shownRanges:
			return fmt.Sprintf("%s, and more up to %d", strings.Join(parts, ", "), ranges[len(ranges)-1].To)
		case r.From == r.To:
			parts = append(parts, r.From.String())
		default:
			parts = append(parts, fmt.Sprintf("%d to %d", r.From, r.To))
		}
	}
	return strings.Join(parts, ", ")
}
