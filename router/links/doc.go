// Package links is the state machine of a cluster's links: their definitions, their cursors, and the
// events that they keep from retention. Package connector does the copying.
//
// Both clusters of a link store a row for it. An operator creates the row in the cluster that opens the connections
// (the dialling side). The other cluster creates its row at the first handshake, with sending and receiving swapped.
//
// # Invariants
//
//  1. A cluster has at most one link with another cluster.
//  2. The cursor is a position of the other side's journal. This side has all chosen events up to it, or
//     an event that names them as lost or skipped. Only receive moves the cursor up, in the commit
//     that appends the copies, and only from its current value. So no copy is lost or duplicated.
//  3. The cursor belongs to one epoch of the other side. A join with another epoch moves it back to the
//     last position that both epochs share.
//  4. A link belongs to one epoch of this side. After a restore it takes no copies until it is resumed.
//  5. A mark is the highest original position that has arrived by one path of links (a "way" in package origin).
//     A copy at or below its mark is a duplicate, and is dropped. Only a restore of a cluster on that path
//     causes such copies.
//  6. The pin is the first position that the link protects from retention. It is just after the last known cursor
//     of the other side, or later if MaxHoldAge or MaxHoldBytes was exceeded. Only a handshake (Join) moves it back.
//     Neither the order of copies nor their deduplication depends on the pin.
//
// # Rows
//
//	'l' name         -> see link.go
//	'm' name 0 way   -> mark, 8 bytes
//	'p' cluster id   -> name of the link with that cluster
//	'y' name, 'z' name -> recorded losses, see core/internal/lost/recorded.go
package links
