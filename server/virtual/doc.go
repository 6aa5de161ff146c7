// Package virtual is the clock of a single node for tests, in which a month passes at once.
//
// The clock runs like a real one. It also jumps, but only while a caller waits in [Clock.Pass] or
// [Clock.Finish]. So a test can start a run and then send a signal, without a race against the
// run's timeout. [Clock.Freeze] stops the clock for a while.
//
//	Pass ─▶ wait until nothing is out ─▶ jump to the next due time ─▶ wake the leader's loops ─┐
//	                  ▲                                                                         │
//	                  └─────────────────────────────────────────────────────────────────────────┘
//
// # Invariants
//
//  1. The clock never goes back.
//  2. It does not jump while a run has a turn or a step out, or a subscription has an event to
//     deliver. So timeouts of steps and leases of deliveries take real time.
//  3. It jumps over no timer and no time of a schedule.
//  4. The loop that gives runs to workers has a clock of its own, which does not jump with the
//     node's. Otherwise each jump would make all workers look silent.
package virtual
