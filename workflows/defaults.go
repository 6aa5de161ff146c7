package workflows

import (
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// A worker's declaration only chooses the replay rules of the runs that it begins. Code and steps follow the rules of
// their run, so adding or removing the declaration changes no open run.

// defaults returns the defaults with which the run began.
func (r *Run) defaults() defaults.Version { return replayrules.DefaultsOf(r.Rules) }

// defaults returns the defaults of the machine's run, also if Check has only the run's history.
func (m *machine) defaults() defaults.Version {
	return replayrules.DefaultsOf(max(m.run.Rules, m.replay.rules))
}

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
