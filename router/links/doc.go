// Package links is the state machine of a cluster's links: their definitions, their cursors, and the
// events that they keep from retention. Package connector does the copying.
//
// Both sides of a link have a row for it. The dialling side's row is made by a person. The accepting
// side's row is made by the first contact, with the directions swapped.
//
// # Invariants
//
//  1. A cluster has at most one link with another cluster.
//  2. The cursor is a position of the other side's journal. This side has all chosen events up to it, or
//     an event that names them as lost or skipped. Only receive moves the cursor up, in the commit
//     that appends the copies, and only from where it stands. So no copy is lost or doubled.
//  3. The cursor belongs to one epoch of the other side. A join with another epoch moves it back to the
//     last position that both epochs share.
//  4. A link belongs to one epoch of this side. After a restore it takes no copies until it is resumed.
//  5. A mark is the highest first position that has arrived by one way (package origin). A copy at or below
//     its mark is dropped. Only a restore at the other side, or further up the way, brings such a copy.
//  6. The pin stands just after the other side's cursor as this side knows it, or further if the hold
//     has passed. Only a join moves it back.
//     It only keeps events: no copy depends on it for its order or its count.
//
// # Rows
//
//	'l' name         -> see link.go
//	'm' name 0 way   -> mark, 8 bytes
//	'p' cluster id   -> name of the link with that cluster
package links
