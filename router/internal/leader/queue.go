package leader

import (
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

// queue is a subscription in the leader's memory. Three positions (q.committed, q.proposed and q.matched) divide its
// events:
//
//	        committed   proposed    matched
//	────────────┼───────────┼──────────┼───────────▶ positions
//	done, or in │ rows on   │ in fresh │ not looked
//	  `open`    │ their way │          │ at yet
//
// An unfinished event at or below q.committed is stored as pending. The operation advance stores the later events. It
// enters the Raft log before any acknowledgement or failure of these events.
//
// dispatcher.mu guards all fields. Only the dispatcher's goroutine changes q.live, q.matched, q.ahead and the keys of
// q.open.
type queue struct {
	views.Subscription
	order      subconfig.OrderKey
	ids        queueIDs
	whereStats whereStats
	saved      savedWhereStats
	warnings   warningCounts
	// A link's subscription expects a member to connect until this time. The time is set when the leader loads the
	// subscription, and when a member leaves.
	expectedUntil int64
	unresponsive  unresponsive // only a link's subscription has entries
	// These times help to guess whether a program with an old filter has yet to join (see mayLackPrograms). Members of
	// the previous leader may reconnect until rejoinUntil. lastJoin is the time of the last join that did not overlap
	// with a filter change.
	rejoinUntil, lastJoin int64
	absent                []absentProgram // programs that lost their connections, oldest first

	committed, proposed, matched event.Position
	// live is true if the subscription has caught up: it has seen all events up to subscriptions.live. During that
	// time, q.matched is not updated.
	live bool
	// This flag is true if the leader found a matching event beyond q.matched, but no member had capacity for it.
	more bool
	// This read-ahead buffer holds the matching events in (q.matched, q.aheadTo], which are not delivered yet.
	ahead   []log.Record
	aheadTo event.Position
	// These are the purges and retention settings that applied when the leader filled its read-ahead buffer (q.ahead).
	// If they change, the buffer may hold deleted events, and must be filled again.
	deletions log.Deletions

	// A previous leader may have delivered events up to this position without storing them as pending.
	start event.Position

	open map[event.Position]*openEvent
	// oldest caches the lowest position in q.open. It is valid only while q.open has that position; see oldestOpen.
	oldest event.Position
	in     [states]int  // the number of unfinished events in each state
	fresh  []*openEvent // the unfinished events beyond q.proposed, in ascending order
	// This counter rises whenever the leader starts over after a failed move of the cursor (see cursors.rewind). The
	// leader ignores the results of proposals that it made under an older value.
	chain uint64

	again     positions // the events that are ready for delivery
	toIsolate positions // ready events that may cause crashes, and so are delivered one at a time
	suspects  positions
	uncovered []*openEvent // events that must be stored as pending before their delivery, in ascending order
	// This is the position of the event in flight that is suspected of causing crashes, or 0 if there is none. Only one
	// such event is delivered at a time, so that a crash does not count against the others.
	isolated event.Position
	keys     map[uint64]*keyQueue
	// barriers maps each dead letter that blocks an ordering key to the hash of that key.
	barriers map[event.Position]uint64

	members  []*Member
	turn     int // the round-robin index into members
	credits  int // how many more deliveries all members together accept
	ends     leaseEnds
	claims   map[event.Position]lease // the previous leader's deliveries of events that are not scanned yet
	claimsTo event.Position
	// The leader expects another Fetch call until this time. The field is 0 once the time has passed.
	fetchedUntil int64

	// adoptUntil is the time until which a new leader delivers nothing, and waits for members to reconnect. It is 0
	// once that time has passed, or if there is no need to wait (see needsNoAdoption).
	adoptUntil int64
	queued     bool // true if the queue is in subscriptions.work
	progress   progress
	attempts   AttemptCounts
	pinned     event.Position
	// These fields apply if the subscription blocks retention for too long. The leader last proposed to give up the
	// events before releaseBefore. nextRelease is the earliest cluster time at which it may give up further events.
	releaseBefore event.Position
	nextRelease   int64
}

func newQueue(s views.Subscription) *queue {
	return &queue{
		Subscription: s, order: subconfig.ParseOrderKey(s.Config.OrderingKey),
		committed: s.Cursor, proposed: s.Cursor, matched: s.Cursor, pinned: s.Cursor,
		open: map[event.Position]*openEvent{}, keys: map[uint64]*keyQueue{}, barriers: map[event.Position]uint64{},
	}
}

// adopting reports whether the queue is waiting for the previous leader's members to reconnect.
func (q *queue) adopting() bool { return q.adoptUntil != 0 }

// allBack reports whether reconnected members have resumed all unfinished events that the previous leader may have
// delivered.
func (q *queue) allBack() bool {
	return q.in[stateSuspect]+q.in[stateReady]+q.in[stateUncovered]+q.in[statePostponed] == 0
}

// needsNoAdoption reports whether a new leader can stop waiting for members to reconnect. That is the case if no absent
// member can still be handling an event that this leader might deliver.
func (q *queue) needsNoAdoption() bool { return q.allBack() && (q.live || q.matched >= q.start) }

// full reports whether the subscription has reached max_pending. Dead letters that block an ordering key count too, so
// that their number is limited.
func (q *queue) full() bool { return len(q.open)+len(q.barriers) >= q.Config.MaxPending }

// position returns how far the leader has scanned the journal for this subscription. For a subscription that starts at
// a future position, this is beyond the journal's end.
func (q *queue) position(live event.Position) event.Position {
	if q.live {
		return max(live, q.matched)
	}
	return q.matched
}

// hasWork reports whether the dispatcher can deliver or scan any events for the subscription now.
func (q *queue) hasWork() bool {
	fresh := !q.live && !q.full()
	switch {
	case fresh && q.claimsTo > q.matched:
		return true // Members hold events that the queue has not scanned yet.
	case q.adopting():
		return q.needsNoAdoption() || q.allBack() && fresh && !q.more && len(q.ahead) == 0
	case fresh && !q.more && len(q.ahead) == 0:
		return true // The leader can search for the next match even while all members are busy.
	case q.room() == 0:
		return false
	}
	return len(q.again) > 0 || len(q.toIsolate) > 0 && q.isolated == 0 ||
		q.free() > 0 && (fresh || len(q.suspects) > 0 && q.isolated == 0)
}

// looking reports whether the leader has yet to find out which event the subscription needs next.
func (q *queue) looking() bool {
	return q.adopting() || !q.live && !q.full() && (q.claimsTo > q.matched || !q.more && len(q.ahead) == 0)
}

// handsOut reports whether the subscription may deliver events now.
func (q *queue) handsOut() bool { return !q.Paused && !q.adopting() }

// positions is a min-heap of journal positions.
type positions []event.Position

func (p positions) Len() int           { return len(p) }
func (p positions) Less(i, j int) bool { return cmp.Less(p[i], p[j]) }
func (p positions) Swap(i, j int)      { p[i], p[j] = p[j], p[i] }
func (p *positions) Push(x any)        { *p = append(*p, x.(event.Position)) }
func (p *positions) Pop() any {
	old := *p
	last := old[len(old)-1]
	*p = old[:len(old)-1]
	return last
}
