// Package apply executes the operations and timers of workflow runs, in the same way on every node.
//
// table.go lists the operations. Each operation uses a value of the type execution, which loads a run once and writes
// its row at the end. Only the goroutine that applies the Raft log calls this code, except for validation, permission
// checks and the Meter.
//
// This package tells the leader about changes through package note, and never reads the leader's memory. Nodes compare
// a hash of their writes, so a change to the order of writes needs a feature level.
//
// Invariants, after every operation:
//
//   - A run's history (its ranges of the stream run/ID) is all that a replay needs. It is pinned from its first event
//     until the run is forgotten, and a purge of it is refused until then.
//   - Inbox entries are numbered without gaps. Entries up to r.Last have arrived, and entries up to r.Read are
//     consumed. A consumed entry has no row, unless it is a deferred update (carry_updates.go). Held entries get their
//     numbers later (../rows/held.go), when a search or a worker's commit releases them.
//   - Each open request, wait, child or timer has one row. The commit with its outcome adds one inbox entry.
//   - An ended run has no entries, timers, requests or waits. Entries without a run were sent ahead to a future run, or
//     a timer is deleting them.
//   - A run has a row 'b' if and only if it needs a worker: its code must be called, it has running steps, or its inbox
//     has unconsumed entries.
//   - r.Open counts the run's rows 't', 'q', 'v', 'c' and 'P' with a sequence number above 0. r.Updates counts its rows
//     'u', and r.Answers is the size of their answers.
package apply
