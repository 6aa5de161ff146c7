// Package router delivers events to the members of subscriptions, each once in effect,
// and takes responses to requests.
//
// # The machine
//
// Machine is the part that every node executes alike: which subscriptions there are, how
// far each has come, and which of its events are not done. Its state is bounded by the
// pending events, not by the delivered ones. Only the leader knows, in memory, which
// member has which event.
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
// Only the leader matches. It proposes advance: the events that match up to a new
// cursor. The advance stands in the log before anything that settles one of them, and
// one whose `from` is not the cursor has no effect; so two leaders cannot both move it.
// Settling asks apply one thing only: is the event still pending in this generation? So
// whoever comes first wins, in the same transaction as the effects.
//
// A person may end an event's wait, or skip the event as a settlement would (change_pending.go).
//
// A new filter applies from the cursor on. The leader counts the events that this drops (filter_change.go).
//
// # Effect ids
//
// A generation has a key, and a form of ids for each position (ids.go). The leader commits a form before it
// hands out an event in it, and never changes the form of an event that a member may have had (lead_ids.go).
// A dead letter keeps key and form, its recipe, through a seek.
//
// # Rows
//
// Integers are big-endian (BE8: 8 bytes) or uvarints; the rows' layouts stand in
// row_*.go and failures.go.
//
//	key                                  row
//	's' name                             subscription: generation, id, flags, note, config
//	'g' BE8 generation                   progress: cursor, trimmed, pin, relics, name
//	'p' BE8 generation, BE8 position     pending: key's hash, due, timer, failed attempts;
//	                                     or done: position of the commit that settled it
//	'q' BE8 generation, BE8 position     block: takes the place of 'p' for up to 32 events that have
//	                                     no failed attempts, see events.go
//	'd' BE8 id, BE8 position             dead letter: recipe, generation, stamp, failed attempts
//	'i' BE8 generation                   key and forms of effect ids
//	'o' BE8 generation, BE8 position     recipe of a dead letter that was redriven after a seek
//	'f' BE8 generation, BE8 stamp        a replaced filter, and how many of its events are skipped
//	'w' BE8 generation                   the findings of its where
//	'e'                                  mark of the last deletion of a subscription
//	'r' BE8 position                     request: state, deadline, gather, responses, claims
//	'l' BE8 position                     call, at its first attempt; at a later attempt: the way to it
//	'h' hash of call and stream          position of a call that came over a link
//	'x' BE8 generation or id             garbage: rows to be swept, see garbage.go
//	'u' BE8 position                     a request that was given up, its caller not told
//	'a' BE8 position                     an event that announces a dead letter or lost events
//	'b' BE8 generation, BE8 position     barrier: key's hash of a dead letter that holds it back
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
//   - At or below the cursor, an event that matched is pending, dead or done. Beyond it
//     there are only dead letters, of generations before a seek.
//   - Rows of done events stand from `trimmed` on, at least 10,000 positions back from
//     the cursor, for the answer who was first. An event without a row is done. `trimmed` begins
//     just above the generation's first cursor: a dead letter that is redriven below it leaves no row.
//   - The pin is at or below every event that is pending and still there. Dead letters
//     and requests pin their own events, until a release: see release.go. Of dead letters
//     whose events are gone, the oldest go where there are too many: see forget.go.
//   - A rule of retention passes a pin, up to the first of its events that the pin's owner needs: see needs.go.
//     The commit that deletes a needed event announces the loss: see losses.go.
//   - A barrier is a dead letter of its generation. Later events of its key stay pending: the
//     leader hands none out. Redrive puts it before them, dismiss deletes it, and forget leaves it.
//   - A request of which it is kept that it was given up is open.
//   - An event that waits has one timer, by which it is due. An idempotency key has one, by which it goes.
//   - An idempotency key that a request came with goes when the request's outcome does.
//
// Requests of types that are not recorded have no rows. The leader keeps them in memory (lead_ask.go,
// lead_asked.go); if it is lost, who asked asks the next one.
//
// The attempts of a run's request, or of one with an idempotency key, share one answer (call.go).
// The purge of a request takes its responses along (purge.go).
//
// The subscriptions of links take requests to other clusters. Claims and withdrawals give such a
// request one effect in all clusters (forward.go, lead_forward.go, lead_home.go).
//
// Another machine may take a delivery over, as a tunnel does. The event is then done. If that machine hands
// it back, it is pending again with its failed attempts, outside the order of keys (takeover.go).
//
// A fetch is a member that stays for one answer (lead_fetch.go). Its leases outlast it, and whoever
// shows their tokens renews them.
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
//	a request is given up, and its caller       it is kept that it is to be told: the next
//	not told yet                                leader does, if nobody answers before
//	a client dies, which sent a commit          another one with the same key changes nothing
//	with an idempotency key                     and gets the first position, or the first answer
//	a link has claimed a request, and its       the request waits for a member of the same cluster,
//	member is gone                              which repeats it there under the same key
//	the deadline of a request passes            respond compares the time of its entry, and the
//	before its timer fires                      timer ends the request if it is still open
package router
