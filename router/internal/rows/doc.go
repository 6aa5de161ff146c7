// Package rows reads and writes the rows of the router's table. Functions that take a core.Tx are for apply, and those
// that take a core.View are for readers. The doc of package router has the invariants that connect the rows.
//
// Integers are big-endian (BE8: 8 bytes) or uvarints. Each row's type shows its layout.
//
//	key                                  row
//	's' name                             subscription: generation, id, flags, note, config
//	'g' BE8 generation                   progress: cursor, trimmed, pin, lastOldDead, lastLost, name
//	'p' BE8 generation, BE8 position     pending: key's hash, due, timer, failed attempts;
//	                                     or done: position of the commit that settled it
//	'q' BE8 generation, BE8 position     block: takes the place of 'p' for up to 32 events that have
//	                                     no failed attempts, see events.go
//	'd' BE8 id, BE8 position             dead letter: recipe, generation, stamp, failed attempts
//	'i' BE8 generation                   key and forms of effect ids
//	'o' BE8 generation, BE8 position     recipe of a dead letter that was redriven after a seek
//	'f' BE8 generation, BE8 stamp        a replaced filter, and how many of its events are skipped
//	'w' BE8 generation                   statistics for the warnings about its where condition
//	'e'                                  mark of the last deletion of a subscription
//	'v' BE8 position, hash               what a deleted or changed subscription selected up to that position
//	'r' BE8 position                     request: state, deadline, gather, responses, claims
//	'l' BE8 position                     call, at its first attempt; at a later attempt: a pointer to the call
//	'h' hash of call and stream          position of a call that came over a link
//	'x' BE8 generation or id             garbage: rows to be swept, see garbage.go
//	'u' BE8 position                     a request that was given up, its caller not told
//	'a' BE8 position                     an event that announces a dead letter or lost events
//	'b' BE8 generation, BE8 position     barrier: hash of the ordering key that a dead letter blocks
//	'n'                                  number of subscriptions
//	't' name                             the subscription has a target
//	'm'                                  number of subscriptions with a target
//	'k' hash of principal and key        idempotency key: position of its first commit, digest
//	'c'                                  number of idempotency keys
//	'y' name, 'z' name                   recorded losses, see core/internal/lost/recorded.go
//
// A block needs two writes to the disk for 32 events, while a row for each event needs two for each. One bit for each
// event would be smaller, but already_acked and an event's story need the position of the commit that settled it.
package rows
