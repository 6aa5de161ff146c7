// Package tunnels is the state machine of tunnels, and each node's relay between their ends. The ends are the caller
// and the handler, and a frame is one of their messages. A kept tunnel stores its frames as events, and a live tunnel
// passes them on in memory. The code of the ends is in internal/frames, whose doc describes the packets.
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
// If a tunnel finds no worker with a free slot, the leader suspends idle kept tunnels (lead_slots.go). A suspended
// tunnel has the state "waiting", but the router offers it to a new handler only after the leader resumes it.
//
// Without suspension, closed browser tabs would hold all slots for 7 days. A timeout would also end tunnels while slots
// are free, and ending their input would make half a conversation look whole. The leader cannot see whether a silent
// handler works, so a suspended tunnel also gets the next slot that nobody needs.
//
// Each end attaches with a random ticket. Only the newest ticket of a side may write and join, so a handler or a
// caller that was replaced gets stale_token. The commits of an attachment have rising batch numbers, so a repeated
// commit has no second effect.
//
//	key             row
//	't' BE8 id      the tunnel, see row.go
//	'd' BE8 id      the delivery that its last handler took over, while the tunnel is open
//	'c' BE8 id hash a commit with this name has taken effect; a timer deletes the row at the tunnel's greatest age
//	'k' hash        BE8 id of the tunnel with this key
//	'n'             uvarint number of open tunnels
//
// Invariants after every operation:
//
//   - A tunnel has one timer: the wait for its first handler, its greatest age, or the hour after its end.
//   - An open tunnel protects its opening event from retention. A kept tunnel does so until it is deleted.
//   - The revision of a kept frame's event is the frame's number.
//   - The mark is the point in a kept tunnel's frames at which the next handler starts. It never goes back, and is
//     never beyond the frames that exist.
//
// A handler takes replies back with a restart frame, which is stored like any other. A caller that does not know such
// frames gets an error in its place (relay_kept.go).
//
// # The relay
//
// Each client has one Session, at any node. That node reads a kept tunnel's frames from its own journal.
// It copies a live tunnel's packets into the queue of the session that has the other end.
//
// A node with clients has a PeerStream to every other node, and announces its ends there. So every node knows where
// each end is, and treats an end on another node like a local client. Frames need neither a commit nor the leader.
//
//	caller ──▶ node A ── announces the caller ──▶ node B ◀── handler
//	           node A ◀── the handler's packets ── node B        and a second peer stream from B to A
//
// The relay never waits for a session: if a queue is full, it drops the packet and later asks both ends to resume.
// Whenever a node learns that an end has connected or was replaced, it asks both ends to resume. So a packet that a
// node has dropped because it was behind is sent again.
//
// After a state packet, an end sends no frames until the other end resumes. So a node forwards a state packet only if
// it comes from the node that has the other end. A node that the other end has left cannot make it resume.
//
// If an end stays disconnected, the leader commits that it is lost. The relay keeps all of this in memory only. A new
// leader reads the rows, and restarts the reconnect timeout of every end.
//
// An end whose permissions are revoked is lost after 0.3 s. Its node checks the credential of its session, and tells
// all nodes. That news can be lost, so the leader also checks the principal that has attached. If a kept tunnel's
// caller is away, the leader checks the credential of its last join (credential.go).
//
//	crash                                   then
//	a node, a peer stream or a connection         both ends join again and resend what the other lacks
//	a handler of a kept tunnel              after 10 s the event is pending; the next attempt begins at the mark
//	a handler of a live tunnel              after 10 s: broken, or the next attempt if the caller can repeat
//	a caller of a live tunnel               after 60 s: broken
//	an end, between commit and answer       it repeats the batch: already_acked, which is a success
//	a member, between attach and join       as a handler
//	the cluster, which is restored          both ends get stale_token; the tunnel goes on as if they were gone
package tunnels
