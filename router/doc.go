// Package router delivers events to the members of subscriptions, and accepts responses to requests. An event may be
// delivered several times, but the effects of its handler are committed only once.
//
// # The machine
//
// Machine is the replicated part, which every node executes. It stores the subscriptions, their cursors and their
// unfinished events. Its state grows with the number of pending events, not of delivered events. Only the leader
// knows, in memory, which member has which event.
//
// A subscription has a generation, a number that no other subscription and no session
// ever has; a seek gives it a new one. All of its progress is kept under the generation,
// so that an operation of an earlier generation cannot touch a later one. Its first
// generation is also its id.
//
//	            matches,             ack, skip
//	            advance             ┌──────────▶ done ──▶ (trimmed)
//	beyond ──────────────▶ pending ─┤
//	the cursor              │   ▲   └──────────▶ dead ──┐
//	                    nak,│   │its timer  park, or    │redrive: attempts 0,
//	                    lost│   │           max_deliver │outside the order of keys
//	                        ▼   │                       │
//	                       waits◀───────────────────────┘ (pending)
//
// Only the leader matches events against filters. It proposes the operation advance, which lists the matching events
// up to a new cursor. The advance comes before any settlement of these events in the log. An advance has no effect if
// its `from` is not the current cursor, so two leaders cannot both move the cursor. To settle an event, apply checks
// that the event is still pending in this generation. So the first settlement wins, in the same transaction as its
// effects.
//
// An operator may end an event's backoff, or skip a pending event (change_pending.go).
//
// A new filter applies from the cursor on. The leader counts the events that this drops (filter_change.go).
//
// # Effect ids
//
// Effect ids are made from the generation's key, in a format (the form) that is stored for each range of positions
// (ids.go). The leader commits the form before it delivers an event with it. It never changes the form of an event
// that a member may have received (lead_ids.go). Key and form together are called a recipe. A dead letter keeps its
// recipe after a seek.
//
// # Rows
//
// Integers are big-endian (BE8: 8 bytes) or uvarints. The row layouts are in row_*.go and failures.go.
//
//	key                                  row
//	's' name                             subscription: generation, id, flags, note, config
//	'g' BE8 generation                   progress: cursor, trimmed, pin, lastOldDead, name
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
//	'r' BE8 position                     request: state, deadline, gather, responses, claims
//	'l' BE8 position                     call, at its first attempt; at a later attempt: a pointer to the call
//	'h' hash of call and stream          position of a call that came over a link
//	'x' BE8 generation or id             garbage: rows to be swept, see garbage.go
//	'u' BE8 position                     a request that was given up, its caller not told
//	'a' BE8 position                     an event that announces a dead letter or lost events
//	'b' BE8 generation, BE8 position     barrier: hash of the ordering key that a dead letter blocks
//	'n'                                  number of subscriptions
//	't' name                             the subscription has a target, see target.go
//	'm'                                  number of subscriptions with a target
//	'k' hash of principal and key        idempotency key: position of its first commit, digest
//	'c'                                  number of idempotency keys
//
// Invariants after every operation:
//
//   - An event of a generation has at most one of 'p', a place in 'q' and, of its subscription, 'd'.
//     Below, the row of an event is its 'p' or its place in 'q'.
//   - At or below the cursor, an event that matched is pending, dead or done. Beyond the cursor there are only dead
//     letters from before a seek.
//   - The rows of done events are kept from `trimmed` on, for at least 10,000 positions behind the cursor. They
//     tell a repeated settlement which commit was first. An event without a row is done. `trimmed` begins just
//     above the generation's first cursor, so a redriven dead letter below it leaves no row when it is done.
//   - The retention pin is at or below every pending event that still exists. Dead letters and requests pin their
//     own events until they are released (release.go). If there are too many dead letters whose events are gone,
//     the oldest are deleted (forget.go).
//   - A retention rule may delete events beyond a pin, up to the first event that the pin's owner needs (needs.go).
//     The commit that deletes a needed event announces the loss (losses.go).
//   - A barrier belongs to a dead letter of its generation. Later events of its ordering key stay pending, and the
//     leader does not deliver them. Redrive puts the dead letter before them, dismiss deletes it, and forget keeps
//     it.
//   - A request that has a 'u' row is open.
//   - An event that waits for a retry has exactly one timer, which makes it ready. An idempotency key has exactly
//     one timer, which deletes it.
//   - The idempotency key of a request expires together with the request's outcome.
//
// Unrecorded requests have no rows. The leader keeps them in memory (lead_unrecorded.go, lead_unrecorded_settle.go).
// If the leader fails, the caller sends the request to the next leader.
//
// All attempts of a run's request share one response, and so do all attempts with one idempotency key (call.go).
// Purging a request also purges its responses (purge.go).
//
// The subscriptions of links forward requests to other clusters. Claims and withdrawals ensure that such a request
// takes effect in only one cluster (forward.go, lead_forward.go, lead_local_first.go).
//
// Another machine may take a delivery over, as a tunnel does. The event is then done. If that machine hands
// it back, it is pending again with its failed attempts, outside the order of keys (takeover.go).
//
// A fetch is a temporary member that receives one batch of deliveries (lead_fetch.go). Its leases continue after it
// has left, and any caller that presents their tokens can renew them.
//
// # Crashes
//
//	crash                                       then
//	before an advance is committed              the next leader matches from the cursor on
//	after it, before a settlement               the event is pending: delivered again
//	after a settlement, before its answer       settled again: already_acked, with the position;
//	                                            under the same session: the first answer
//	a leader is deposed, its entry commits      it counts, whoever leads by then
//	two members settle one event                the second is already_acked, without effects
//	an event is given up, its key held back     the barrier is in the same commit: the next
//	                                            leader loads it before it hands anything out
//	a generation is dropped, rows are left      they are garbage: settling them is stale_token,
//	                                            and each leader goes on to sweep
//	a request is given up, and its caller       the 'u' row remains, so the next leader tells
//	not told yet                                the caller, unless a response comes first
//	a client dies, which sent a commit          a commit with the same key changes nothing
//	with an idempotency key                     and gets the first position, or the first answer
//	a link has claimed a request, and its       the request waits for a member of the same cluster,
//	member is gone                              which repeats it there under the same key
//	the deadline of a request passes            respond compares the time of its entry, and the
//	before its timer fires                      timer ends the request if it is still open
package router
