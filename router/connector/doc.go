// Package connector is the part of the router that talks to other clusters. Package links stores the links. For each
// link, one cluster (the dialling side) opens the connections, and the other cluster accepts them. This package
// implements both sides.
//
// # The copy
//
// The leader of the dialling side runs one copier for each direction (copy.go). A copier knows only a source and a
// destination. One of them is this node (journal.go, receiver.go), and the other is the same code in the other cluster,
// called over HTTP (http_transport.go, remote.go, serve.go).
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
// The dialling side first asks which cluster is at the link's address, and compares the answer with its stored link
// (outgoing_link.go). If the link is new or was resumed, both sides commit the handshake (links.Join), the accepting side
// first. Then the copiers run. Every 5 s, the sides exchange their cursors and status in a message called a greeting.
//
// # Slow networks
//
// Greetings, Pull and Push each have their own connection. Any byte shows that the other side is alive (package
// silence). A source starts with small batches, and adapts their size to the network's throughput (batch_size.go).
//
// The pings of HTTP/2 would not do: on a slow network their answers wait behind a batch, and Go closes the connection.
// A link is down if all its connections are silent for 13 s. A single connection has a minute, because TCP may need
// that long to repair losses. Behind a load balancer, a link therefore needs up to a minute to leave a vanished node.
// An event is never split, so a network that always breaks before one event has passed raises an alarm.
//
// # Requests
//
// Every node of the dialling side is a member of the link's subscriptions (requests.go, member.go). One subscription in
// its own cluster collects the outgoing requests. In the other cluster, there is one subscription for each pattern of
// request types that the dialling side answers. Both directions use the same forwarder (forward.go):
//
//	probe ─▶ claim ─▶ send with a key ─┬─ response ─▶ commit it with the acknowledgement
//	                                   ├─ given up ─▶ park
//	                                   └─ refused ─▶ withdraw ─┬─ no_responder ─▶ decline
//	                                                           └─ otherwise ────▶ park
//
// A member may die at any step. The next member for the same cluster repeats the steps, and the idempotency key keeps
// the request from running twice. Package router keeps the claims and keys, and chooses the members.
//
// The leader of each side deletes the subscriptions that no link serves any more (unused_subscriptions.go).
//
// # Demand
//
// A link with a Share setting receives only the event types that local subscriptions select (demand.go). The leader
// gives the wanted patterns to the receiving copier, and every node joins or leaves the other side's subscriptions.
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
