// Package timers is the replicated table of due times. Delayed events, nak delays,
// leases, schedules, times to live and workflows' timers each have a row in it,
// written in the transaction that needs the timer.
//
// # Rows
//
//	key    0        8        16
//	       ├────────┼────────┤
//	       │  due   │ number │   big-endian; due in nanoseconds since 1970
//	       └────────┴────────┘
//	value  uvarint length, owner's name; payload
//
// The number is an incarnation, so that no two timers are ever taken for each
// other, and timers that are due at the same time fire in the order in which
// they were set. An owner keeps the Timer, due and number, in rows of its own, so that
// it can cancel the timer without a search.
//
// # Firing
//
// A timer is due when the cluster's time, not a node's, has reached it. The leader
// waits for the earliest and proposes operation 16, fire: apply takes the first
// rows up to the time in the entry, at most as many as the operation says, deletes
// each and gives it to its owner, all in one transaction. So a timer fires once,
// in the commit that removes it, whatever crashes:
//
//	crash                                   then
//	before the fire is in the Raft log      the next leader proposes another
//	in the log, not applied everywhere      it is applied once, by everyone, as any entry
//	two leaders propose at once             the second finds the rows gone
//	a leader's time was ahead of the        the time in the entry is the median of the
//	others'                                 nodes' clocks, see consensus
//
// Schedules have due times outside the table. After an outage, the leader holds the timers until the schedules have
// caught up, for at most 10 s. Each of their fires first fires the earlier timers (FireBefore), so both keep their order.
//
// The cost of a fire depends only on the timers that are due, not on those that wait:
// the leader remembers when the earliest is due, and looks at the table only when that
// has changed. A million waiting timers still cost appends some processor time: each flush
// writes the state file's list of free pages, which is long after so many rows in random order.
package timers
