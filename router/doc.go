// Package router delivers events to the members of subscriptions, and accepts responses to requests. An event may be
// delivered several times, but the effects of its handler are committed only once.
//
// # Folders
//
// This folder has only what other packages call. The work is done in internal. No package imports one above it in this
// list, so apply cannot reach the leader's memory:
//
//	leader      hands events out to members, from the leader's memory
//	machine     the table of operations, their permissions, and the answers to retention
//	views       reads subscriptions, dead letters and requests, and matches events
//	deliveries  applies the operations on subscriptions, pending events and dead letters
//	requests    applies the operations on requests, calls and idempotency keys
//	purge       finds and removes the responses and failure reasons of purged events
//	effectid    stores the keys of effect ids, and computes the ids
//	routerop    encodes, decodes and checks operations
//	subconfig   decodes and checks a subscription's config
//	rows        reads and writes rows
//	note        the notifications from apply to the leader
//	token       the token that identifies a delivery
//
// # The machine
//
// Machine is the replicated part, which every node executes. It stores the subscriptions, their cursors and their
// unfinished events. Its state grows with the number of pending events, not of delivered events. Only the leader
// knows, in memory, which member has which event.
//
// A subscription's progress is stored under a number, called its generation. Each seek assigns a new generation, so an
// operation from before the seek cannot change the new progress. No other subscription or session ever has the same
// number. The first generation also serves as the subscription's id.
//
// An event passes through these states:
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
// Only the leader matches events against filters. It proposes the operation advance, which lists the matching events up
// to a new cursor. The operation has no effect unless it starts at the current cursor, so two leaders cannot both move
// the cursor.
//
// A member settles an event by reporting a result, such as an acknowledgement. In the Raft log, this settlement always
// follows the event's advance. The state machine accepts it only if the event is still pending in the same generation.
// So the first settlement wins, and its effects are committed with it.
//
// An operator may end an event's backoff, or skip a pending event (internal/deliveries/skip_or_retry.go).
//
// A new filter applies from the cursor on. The leader counts the events that are skipped because of the change
// (internal/deliveries/filter_change.go).
//
// # Effect ids
//
// Effect ids are derived from a key that is stored for each generation. Their format, called the form, is stored for
// each range of positions (internal/effectid/keys.go). The leader commits a form before using it, and never changes the
// form of an event that a member may have received (internal/leader/effect_ids.go). Key and form together are called a
// recipe. A dead letter keeps its recipe, and so its effect id, after a seek.
//
// # Invariants
//
// Package rows lists the kinds of rows. These invariants hold after every operation:
//
//   - A subscription stores an event in at most one place: a 'p' row, a 'q' block or a 'd' row. Below, "the row
//     of an event" means its 'p' row or its place in a 'q' block.
//   - At or below the cursor, an event that matched is pending, dead or done. Beyond the cursor there are only dead
//     letters from before a seek.
//   - The rows of done events are kept from `trimmed` on, for at least 10,000 positions behind the cursor. They
//     tell a repeated settlement which commit was first. An event without a row is done. `trimmed` begins just
//     above the generation's first cursor, so a redriven dead letter below it leaves no row when it is done.
//   - A pin is a row that keeps retention from deleting events. A subscription's pin is at or below every pending
//     event that still exists. Dead letters and requests pin their own events until they are released
//     (internal/deliveries/retention_release.go).
//   - If there are too many dead letters whose events are gone, the oldest are deleted (internal/deliveries/dead_letter_limit.go).
//   - A retention rule may delete events beyond a pin, up to the first event that the pin's owner needs (internal/machine/retention_needs.go).
//     The commit that deletes a needed event announces the loss, and records it (internal/deliveries/losses.go).
//   - A barrier belongs to a dead letter of its generation. Later events of its ordering key stay pending, and the
//     leader does not deliver them. A redriven dead letter is delivered before them. An operator may also dismiss
//     the dead letter, but it is never deleted automatically.
//   - A request that has a 'u' row is open.
//   - An event that waits for a retry has exactly one timer, which makes it ready. An idempotency key has exactly
//     one timer, which deletes it.
//   - The idempotency key of a request expires together with the request's outcome.
//
// Unrecorded requests have no rows. The leader keeps them in memory (internal/leader/unrecorded.go,
// internal/leader/unrecorded_settle.go).
// If the leader fails, the caller sends the request to the next leader.
//
// All attempts of a run's request share one response, and so do all attempts with one idempotency key
// (internal/requests/call.go).
// Purging a request also purges its responses (internal/purge/responses.go).
//
// The subscriptions of links forward requests to other clusters. Claims and withdrawals ensure that such a request
// takes effect in only one cluster (internal/requests/forward.go, internal/leader/forward.go,
// internal/leader/forward_local_first.go).
//
// Another state machine may take a delivery over, as a tunnel does. The event then counts as done. If the delivery is
// handed back, the event is pending again and keeps its failed attempts. Its ordering key no longer applies
// (internal/deliveries/hand_back.go).
//
// A fetch is a temporary member that receives one batch of deliveries (internal/leader/fetch.go). The events stay
// reserved after that member has left. Any caller that has their delivery tokens can extend the reservation.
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
