package explain

import (
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// unread shows the signals that the code of an ended run has not read. It reports whether the event is about them.
func (t *Timeline) unread(kind string, d *told, at time.Time) bool {
	if kind != workflows.KindUnhandled || d.Kind != workflows.UnhandledUnread && d.Kind != workflows.UnhandledPassed {
		return false
	}
	left, state := d.Data.Count, "unread"
	if d.Kind == workflows.UnhandledPassed {
		state = "passed to the next run"
	}
	for i, item := range slices.Backward(t.Items) {
		if left > 0 && item.Kind == "signal" && item.Name == d.Data.Name {
			t.Items[i].State = state
			left--
		}
	}
	if left > 0 { // they have no name, or came with the run's start
		t.moment("unhandled", d.Data.Name, event.FormatCount(uint64(left), "signal", "signals")+" "+state, at)
	}
	return true
}
