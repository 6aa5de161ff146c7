package explain

import (
	"encoding/json"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// acts has the kinds of events that a person can ask for, with their verbs.
var acts = map[string]string{
	workflows.KindSignal: "sent", workflows.KindUpdate: "sent", workflows.KindCancelRequested: "requested",
	workflows.KindPaused: "paused", workflows.KindMoved: "moved", workflows.KindTerminated: "terminated",
}

// nameActor gives the actor of an event to the item that the event has added at an index.
func (t *Timeline) nameActor(e *event.Recorded, index int) {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	var d told
	if e.Actor == "" || acts[kind] == "" || json.Unmarshal(e.Data, &d) != nil {
		return
	}
	switch {
	case kind == workflows.KindPaused && d.Details != nil: // a failure has paused the run
		return
	case kind == workflows.KindTerminated:
		t.moment("end", d.Reason, "", e.Time)
	}
	if index < len(t.Items) {
		t.Items[index].by = acts[kind] + byActor(e)
	}
}

func byActor(e *event.Recorded) string {
	if e.Actor == "" {
		return ""
	}
	return " by " + e.Actor
}
