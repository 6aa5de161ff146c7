// Package connector is the part of the router that talks to other clusters. It runs the links that
// package links keeps, and serves the links that other clusters dial.
//
// # The copy
//
// The leader of the dialling side runs one copier for each direction (copy.go). A copier knows only a
// source and a destination. One of them is this node (journal.go, receiver.go), and the other is the
// same code in the other cluster, called over a line (line.go, remote.go, serve.go).
//
//	send     journal ─▶ copier ─▶ Push ═══▶ receiver ─▶ commit
//	receive  commit ◀─ receiver ◀─ copier ◀═══ Pull ◀─ journal
//
// A batch holds the selected events of a range of positions, encoded as in the journal. The destination commits it only
// if its cursor, the position up to which it has received events, is at the start of the batch. So the copier needs no
// durable state: after any error, it asks for the cursor and continues from there.
//
// # Connecting
//
// The dialling side first asks who is at the address, and compares the answer with its stored link (dialed.go). If the
// link is new or was resumed, both sides commit a join, the accepting side first. Then the copiers run, and a greeting
// every 5 s exchanges cursors and status.
//
// # Slow networks
//
// Greetings, Pull and Push each have their own connection. Any byte shows that the other side is alive (package
// silence). A source starts with small batches, and adapts their size to the network's throughput (batch_size.go).
//
// # Requests
//
// Every node of the dialling side is a member of the link's subscriptions (requests.go, member.go): one at
// home for the requests that it asks, and one at the other side for each pattern that it answers. Both
// directions use the same forwarder (forward.go):
//
//	probe ─▶ claim ─▶ send with a key ─┬─ response ─▶ commit it with the acknowledgement
//	                                   ├─ given up ─▶ park
//	                                   └─ refused ─▶ withdraw ─┬─ no_responder ─▶ decline
//	                                                           └─ otherwise ────▶ park
//
// A member may die at any step. The next member for the same cluster repeats the steps, and the key finds
// the first execution. Package router keeps the claims and keys, and chooses the members.
//
// The leader of each side deletes the subscriptions that no link serves any more (unused.go).
//
// # Demand
//
// A link that shares types follows the subscriptions (demand.go). The leader gives the wanted patterns to the
// receiving copier, and every node joins or leaves the other side's subscriptions.
//
// # Costs
//
// A node without links runs no timer here. One goroutine looks at new events for all readers, and wakes
// only the readers that want an event (package wake). A copier has at most 64 batches or 2 MiB under way.
//
// # Concurrency
//
// Connector.mu, state.mu, flow.mu and gate.mu are never held together.
package connector
