package explain

import (
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

const stateUnread = "unread"

// unread shows the signals that the code of an ended run has not read. It reports whether the event is about them.
func (t *Timeline) unread(kind string, d *told, at time.Time) bool {
	if kind != workflows.KindUnhandled || d.Kind != run.UnhandledUnread && d.Kind != run.UnhandledPassed {
		return false
	}
	state := stateUnread
	if d.Kind == run.UnhandledPassed {
		state = "passed to the next run"
	}
	t.markSignals(d.Data.Name, uint64(d.Data.Count), state, at)
	return true
}

// markUnread shows the signals that the code of an open run has not read yet. Call it after the last Add.
func (t *Timeline) markUnread(counts map[string]uint64) {
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.markSignals(name, counts[name], stateUnread, t.Last)
	}
}

// markSignals gives a state to the last signals of a name: code reads them in order.
func (t *Timeline) markSignals(name string, left uint64, state string, at time.Time) {
	for i, item := range slices.Backward(t.Items) {
		if left > 0 && item.Kind == "signal" && item.Name == name {
			t.Items[i].State = state
			left--
		}
	}
	if left > 0 { // they have no name, or came with the run's start
		t.moment("unhandled", name, plural.Count(left, "signal", "signals")+" "+state, at)
	}
}
