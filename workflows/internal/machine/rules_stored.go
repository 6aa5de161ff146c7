package machine

import (
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// Every new run begins with replayrules.Newest. A run of an earlier release keeps the rules with which it began, because
// they give its history its meaning. Only workflow code follows these rules. Steps follow them in three things: their
// effect ids, their tolerance of lossy values (jsonvalue.LossRules), and the ids of their delayed events.

// rules is the version of the replay algorithm that a run follows; see package replayrules.
type rules struct {
	assigned uint32 // as the leader has named it
	// inferred is the version that Check has read from the history, or 0. It decides how an SDK for another language
	// decodes values.
	inferred uint32
}

// version returns the rules of the machine's run, also if Check has only the run's history.
func (r *rules) version() uint32 { return max(r.assigned, r.inferred) }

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

// hashed reports whether the run's effect ids are made from hashes. Otherwise they are made from counters.
func (r *rules) hashed() bool { return r.assigned >= replayrules.HashedIDs }

// showsHashes reports whether the run's effect ids are made from hashes. Unlike rules.hashed, it also
// works in Check, which must infer the answer from the history.
func (r *rules) showsHashes() bool { return r.hashed() || r.inferred >= replayrules.HashedIDs }

// settles reports whether the run waits for its open work when it ends. Runs with older rules do not.
func (r *rules) settles() bool { return r.version() >= replayrules.Defaults07 }

// ordersInputs reports whether new inputs wake the workflow's code in their order of arrival relative to timers.
func (r *rules) ordersInputs() bool {
	return r.assigned >= replayrules.TimersInOrder
}
