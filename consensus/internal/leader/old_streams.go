package leader

import (
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Each workflow run stores its history in a stream. oldStreamsStep is how many of these streams the leader examines
// each second, in order to delete the empty streams.
const oldStreamsStep = 1000

// oldStreams tracks the leader's search for workflow history streams that have no events left. A new search begins when
// retention has deleted more events.
type oldStreams struct {
	searching bool
	first     event.Position // the journal's first position when the search began
	ruled     event.Position // the sum of the positions that the retention rules had reached then
	after     string
}

// DropStreams deletes workflow history streams that have no events left. Each call examines one batch of streams. If
// the commit fails, for lack of a leader or of disk space, the next search finds these streams again.
func (l *Leader) DropStreams() {
	if !l.Leads() || l.Core.Load().Paused() {
		return
	}
	view := l.Core.View()
	defer view.Close()
	o := &l.old
	if !o.searching {
		rules, err := view.Rules()
		if err != nil {
			l.Fail(err)
			return
		}
		// The highest position would not do, because a rule that a run has held may only catch up with another rule.
		first, ruled := view.Mark.First, event.Position(0)
		for _, r := range rules {
			ruled += r.Through
		}
		if first == o.first && ruled == o.ruled {
			return
		}
		*o = oldStreams{searching: true, first: first, ruled: ruled}
	}
	names, next, err := view.OldRunStreams(o.after, oldStreamsStep)
	if err != nil {
		l.Fail(err)
		return
	}
	o.after, o.searching = next, next != ""
	if len(names) > 0 {
		l.writes.SubmitInternal(func(waiter uint64) []byte {
			return core.DropStreamsCommit(names, waiter)
		}, shared.LogRefusal(l.Logger, "drop streams"))
	}
}
