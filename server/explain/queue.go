package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// QueueLimits describes the limits of a queue.
func QueueLimits(l workflows.Limits) string {
	parts := limits(l.AtOnce, l.Rate, l.Per, "")
	parts = append(parts, limits(l.AtOncePerKey, l.RatePerKey, l.Per, " for each key")...)
	return cmp.Or(strings.Join(parts, ", "), "none")
}

// KeyLimits describes the settings that a key has of its own.
func KeyLimits(l workflows.KeyLimits, per time.Duration) string {
	parts := limits(l.AtOnce, l.Rate, per, "")
	if l.Weight > 0 {
		parts = append(parts, fmt.Sprint("weight ", l.Weight))
	}
	return cmp.Or(strings.Join(parts, ", "), "-")
}

func limits(atOnce, rate int, per time.Duration, whose string) (parts []string) {
	if atOnce > 0 {
		parts = append(parts, fmt.Sprintf("%d at once%s", atOnce, whose))
	}
	if rate > 0 {
		parts = append(parts, fmt.Sprintf("%d in %s%s", rate, event.FormatDays(per), whose))
	}
	return parts
}

// QueueKey names a key, which may be empty.
func QueueKey(key string) string { return cmp.Or(key, "(no key)") }

// Permit says where a permit is from, and why it is not granted yet.
func Permit(p workflows.Permit) string {
	text := "queue " + p.Queue
	if p.Key != "" {
		text += ", key " + p.Key
	}
	return strings.TrimSuffix(fmt.Sprintf("%s, priority %d: %s", text, p.Priority, p.Why), ": ")
}
