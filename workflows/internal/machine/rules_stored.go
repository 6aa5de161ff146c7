package machine

import (
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// Every new run begins with replayrules.Newest. A run of an earlier release keeps the rules with which it began, because
// they give its history its meaning. Only workflow code follows these rules. Steps follow them in three things: their
// effect ids, their tolerance of lossy values (values_stored.go), and the ids of their delayed events.

// rules returns the rules of the machine's run, also if Check has only the run's history.
func (m *Machine) rules() uint32 { return max(m.run.Rules, m.replay.rules) }

// rulesOfHistory returns the replay rules that a history shows, or 0 if it shows none.
func rulesOfHistory(history []event.Recorded) (rules uint32) {
	for i := range history {
		e := &history[i].Event
		if value, ok := e.Extensions[replayrules.Attribute]; ok {
			stated, _ := strconv.ParseUint(value.String(), 10, 32)
			return uint32(stated)
		}
		if ids.BeginsCounting(e) {
			rules = replayrules.HashedIDs // only runs with hashed effect ids have that marker; see announcesCounts
		}
	}
	return rules
}
