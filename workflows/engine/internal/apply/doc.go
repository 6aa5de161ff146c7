// Package apply executes the operations and timers of workflow runs, in the same way on every node.
//
// table.go lists the operations. Each runs within an execution, which loads a run once and writes its row at the
// end. Only the goroutine that applies the log calls this code, apart from checks, rights and the Meter. Apply
// tells the leader about changes through package note, and never reads the leader's memory. The state hash covers
// the order of writes, so a change of that order needs a feature level.
//
// Invariants, after every operation:
//
//   - The history of a run (its ranges of the stream run/ID) is all that its code needs to
//     be run again; it is pinned from its first event until the run is forgotten, and
//     until then a purge of it is refused.
//   - Entries are numbered without a gap; read up to r.Read, come up to r.Last. Of the
//     entries that were read, only deferred updates still have rows (carry_updates.go).
//   - Each wait of a run has one row, whose end puts one entry into the inbox, in
//     the commit that made it: a response, an event, a child's end, the time.
//   - A run that has ended has no entries, timers, requests or waits. Entries of none are
//     those of a run that is to come, or are removed by a timer.
//   - A run has a row 'b' if and only if it needs a worker: its code is to be called, has
//     steps under way, or something has come for it.
//   - r.Open is the number of its rows 't', 'q', 'v', 'c' and 'P' of a sequence number above 0,
//     r.Updates that of its rows 'u', and r.Answers the bytes of their answers.
package apply
