package consensus

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// oldStreamsStep is how many streams of runs a leader looks at in a second, and at most drops.
const oldStreamsStep = 1000

// oldStreams is how far a leader is in its search for streams of runs whose events are gone.
// The search begins again when retention has moved on since.
type oldStreams struct {
	searching bool
	first     event.Position // of the history when the search began
	ruled     event.Position // up to where rules had ended events then
	after     string
}

// dropStreams looks at some streams. What is not dropped, for lack of a leader or of space, the
// next search finds.
func (l *leader) dropStreams() {
	if !l.leads() || l.core.Load().Paused() {
		return
	}
	view := l.core.View()
	defer view.Close()
	o := &l.old
	if !o.searching {
		first, ruled := view.Mark.First, view.Journal().Ruled()
		if first == o.first && ruled == o.ruled {
			return
		}
		*o = oldStreams{searching: true, first: first, ruled: ruled}
	}
	names, next, err := view.OldRunStreams(o.after, oldStreamsStep)
	if err != nil {
		l.fail(err)
		return
	}
	o.after, o.searching = next, next != ""
	if len(names) > 0 {
		l.writes.submitInternal(func(waiter uint64) []byte {
			return core.DropStreamsCommit(names, waiter)
		}, logRefusal(l.logger, "drop streams"))
	}
}
