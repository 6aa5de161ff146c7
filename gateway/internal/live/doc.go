// Package live sends changes to browsers. It provides event streams, page blocks that update themselves,
// and a cache that events invalidate.
//
// A [Hub] follows the journal once for all clients and keeps the latest events in memory. A [Channel]
// selects the events or keys on which a client, a page or a cached answer depends.
//
//	journal ─ tail ─▶ Hub ─▶ memory ─▶ index ─┬─▶ feed   writes events to its viewers
//	                                          ├─▶ page   renders blocks, writes them to its viewers
//	                                          └─▶ item of a Cache, which becomes stale
//
// A viewer is a client's connection. A room, either a feed or a page, holds the viewers that get the same
// messages. A place is an epoch and a position, see [ID].
//
// The tail reads only the kinds of streams that clients have asked for, such as all orders or one bucket.
// It also reports the end of the journal. When a client asks for a new kind, a wider tail continues at the
// same place. The hub then clears its memory, which lacks the events of that kind.
//
// # No gaps, no duplicates
//
// Each viewer has received everything up to its place. It first catches up, from the memory or the journal.
// It then joins its room under the hub's lock, so no event can come between the last check and the join.
// Each message has its place as its id. A new connection, to any gateway, therefore resumes after the last
// complete message.
//
//	the client's id is       │ the client gets
//	─────────────────────────┼──────────────────────────────────────────────
//	missing                  │ events from now on; all blocks of a page
//	in the memory            │ the later events
//	older                    │ the later events, from the journal
//	ahead of this hub        │ the later events, when this hub reaches them
//	compacted, unknown or    │ a reset, then events from now on
//	of another epoch         │
//	before events that the   │ a reset, then events from now on
//	role may no longer read  │
//
// Blocks show current data, so they need no history. A viewer gets the blocks that were rendered after its
// place. A page notes its place before it reads its data, and a block reads its data after the change that
// made it stale. So a repeated or skipped block does no harm. A viewer's page may show newer data than its place
// says, so the viewer gets only renderings that began after it came. Then no block goes back.
//
// If the tail breaks, the hub resumes after its last event. If the cluster was restored, or missed events
// were compacted, every viewer gets a reset and every cached value becomes stale. If the hub's role has lost a
// permission, the hub continues at the journal's end with an empty memory. Pages are rendered again, and the viewers of
// feeds catch up from the journal. The cluster denies that read for each hidden stream, whose clients get a reset.
//
// # Cost of a client
//
// Over HTTP/1.1 without TLS, an idle client has a socket and a small struct, but no goroutine or buffer.
// Its room writes to the socket without blocking. If the socket is full, the client leaves the room. A
// goroutine writes the rest, with a timeout of 10 s, and brings the client back. The journal is the client's
// only queue. Clients with TLS or HTTP/2 keep their handler's goroutine, which the room wakes.
//
// # Concurrency
//
// The hub owns all goroutines, and Close waits for them. One reads the journal, one sends heartbeats, and
// each room has one while it has something to write. A viewer belongs to its room, or to one goroutine while
// it is outside. Lock order: Cache.mu, room.mu, Hub.mu.
package live
