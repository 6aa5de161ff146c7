// Package wake lets the readers at the end of a node's journal sleep until an event concerns them.
//
// One goroutine of a [Watcher] looks at each new record once. An index finds the sleepers whose
// [Filter] may match the record, so a commit costs the same beside any number of other sleepers.
//
//	journal ─▶ Watcher ─▶ index ─▶ Sleeper.Wake ─▶ the reader reads the journal itself
//
// # No lost event
//
// A reader falls asleep after a position up to which it has read. It learns a quiet position when it
// wakes, and continues after that position. So retention cannot pass a reader that has missed nothing.
//
//  1. No record after the reader's position and up to the quiet position matches the filter.
//  2. The watcher takes no sleeper whose position it has passed. That reader must read again.
//  3. If the watcher cannot see a record, it wakes everybody, and the record is not quiet. A purge, a
//     rule, retention, a snapshot and damage can cause that. Each reader then finds out what it has lost.
//  4. A reader may be woken for nothing. Filters know neither times nor rights.
//
// A node's journal never gets shorter: a snapshot brings the same history and more.
//
// # Concurrency
//
// The goroutine runs only while somebody sleeps, and it uses views only under the watcher's lock. So the
// watcher no longer reads the journal once the last sleeper has left.
//
// # Reasons
//
// Waking every reader at each commit made an append beside 10,000 tails cost 130 times as much. The watcher hands out
// no events, so permissions, limits and gaps stay in the reader's scan, and a slow reader needs no queue. Matching in
// apply would slow the one serial goroutine of every node.
package wake
