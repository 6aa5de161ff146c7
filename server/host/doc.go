// Package host serves workers in other languages: docs/internals/host-protocol.md. For each connection it runs an
// ordinary workflows.Runner and one manager for each subscription. The SDK only runs their code.
//
//	          ┌── read: lines to copies, attempts and members
//	socket ───┼── write: the queued lines, as one message
//	          └── watch: pings, silence, the budget
//	Serve ────┬── Runner.Run, on a cluster that session.go wraps
//	          ├── watchCluster: sends the worker on if the host is cut off
//	          ├── serveMoves: lets the worker leave for a better host
//	          └── Members.Run, for each subscription
//
// Serve owns these goroutines and waits for them.
//
// # Invariants
//
//  1. A connection's life ends before anybody learns that the SDK is gone. From then on, nothing that the
//     runner says reaches the cluster, and its sessions are aborted. Otherwise it would commit failures
//     that never happened. Only the SDK's bye or move makes a graceful stop.
//  2. The SDK keeps an attempt until its result is committed or not needed. A key names one call of a
//     function, and is never used again.
//  3. All that the SDK makes the host keep is counted (memory_budget.go). A line is checked before it is decoded.
//  4. The host has no rights: it calls the cluster that Serve is given.
//  5. Silence is counted in ticks, so a host that was frozen blames no worker.
//  6. A bad value fails only the run, attempt or delivery that its line names (bad_lines.go).
//  7. Before a planned stop, FinishStarts lets each recorded at-most-once step reach its SDK. A step without a
//     slot is recorded as not begun instead, and the next host runs it.
//  8. The answer to an early turn counts only if the machine builds the same turn (early_turns.go).
//
// outbox.mu may be taken while conn.mu is held. session.mu is held alone.
package host
