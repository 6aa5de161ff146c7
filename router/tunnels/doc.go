// Package tunnels is the state machine of tunnels, and the leader's relay between their ends. The ends
// themselves are in internal/frames, whose doc describes the packets.
//
// # The machine
//
// A tunnel's id is the position of its opening event. The router delivers that event like any other.
// A member that attaches takes the delivery over (router.Taken), and hands it back if it fails.
//
//	        attach                done, problem, abort, close
//	waiting ──────▶ attached ───────────────────────────────▶ ended ──1 h──▶ forgotten
//	  │  ▲             │ fail, lost, give back                  ▲
//	  │  └─────────────┴─ kept or repeatable; else broken ──────┤
//	  └─ no handler in time; given up; 7 days ──────────────────┘
//
// Each end attaches with a random ticket. Only the last ticket of a side writes and joins, so a paused
// handler and a doubled caller get stale_token. The commits of an attachment have rising batch numbers,
// so a repeated commit has no second effect.
//
//	key             row
//	't' BE8 id      the tunnel, see row.go
//	'd' BE8 id      the delivery that its last handler took over, while the tunnel is open
//	'k' hash        BE8 id of the tunnel with this key
//	'n'             uvarint number of open tunnels
//
// Invariants after every operation:
//
//   - A tunnel has one timer: the wait for its first handler, its greatest age, or the hour after its end.
//   - A tunnel pins its opening event while it is open. A kept tunnel does so until it is forgotten.
//   - The revision of a kept frame's event is the frame's number.
//   - The mark never goes back, and is never beyond the frames that exist.
//
// # The relay
//
// Each client has one Session at the leader. The relay copies a live tunnel's packets from one session's
// queue to the other's, and reads a kept tunnel's frames from the journal. It never waits for a session:
// if a queue is full, it drops the packet and later asks both ends to resume.
//
// The relay also knows which ends are there, and proposes the loss of an end that stays away. All of this
// is memory. A new leader reads the rows, and gives every end its full time to return.
//
//	crash                                   then
//	the leader, or a connection             both ends join again and resend what the other lacks
//	a handler of a kept tunnel              after 10 s the event is pending; the next attempt begins at the mark
//	a handler of a live tunnel              after 10 s: broken, or the next attempt if the caller can repeat
//	a caller of a live tunnel               after 60 s: broken
//	an end, between commit and answer       it repeats the batch: already_acked, which is a success
//	a member, between attach and join       as a handler
package tunnels
