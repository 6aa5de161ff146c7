// Package frames is one end of a tunnel: numbers, resends and windows. Callers and handlers use the
// same End. The package also has the codecs that the ends share with the nodes (router/tunnels).
//
// A frame is one message, the half-close, or a restart. Each direction numbers its frames from 1. A receiver
// accepts only the next number, so a frame may be sent any number of times.
//
// A Line carries all ends of one client over one stream to a node. When the stream breaks, each
// end joins again on the next stream.
//
// # Live tunnels
//
//	caller                      nodes                    handler
//	  │ join ───────────────────▶ │ ◀─────────────────── join │
//	  │ ◀──────── state: resume ─ │ ─ state: resume ────────▶ │
//	  │ ◀──────────────── ack: resume, have 7 ─────────────── │   and the same in the other direction
//	  │ ───────────────── frames 8, 9, 10 ──────────────────▶ │
//	  │ ◀──────────────── ack: taken 9, window ────────────── │
//
// A sender keeps each frame until the other end has taken it. A node acknowledges nothing. It
// may drop any frame or ack, and then asks both ends to resume. The round changes with each
// attachment, so that no end acts on an ack that was meant for its predecessor.
//
// An end never returns to an earlier round, not even on a new stream. A node that is behind may still have
// an end that was replaced. It asks to resume when it has caught up.
//
// # Kept tunnels
//
// A sender commits its frames in batches, one commit at a time. A receiver asks its node for the
// frames after its last, and asks again when it has room. A handler's commits also carry its mark:
// the last input that it has handled, and how much output there was then. The next attempt reads from
// the mark on.
//
// End.Compare reads the output after the mark, and the attempt drops what it repeats exactly. At the first difference it
// sends a restart, which takes back all output after the mark, and then all of its own output. A commit, the half-close
// and a good end count as a difference if some of the earlier output is not repeated yet.
//
//	frame        1  2 │ 3    4    5                 6   7
//	attempt 1    a  b │ you  may                               fails
//	attempt 2         │           restart(count 2)  do  not
//	             mark ┘
//
// # Memory
//
// A direction holds at most its window and one more message, at each end. The windows of a process
// share one budget (window.go). An idle End has no goroutine and no timer.
//
// # Locks
//
// End.mu is locked before Line.mu. Neither is held during a commit.
package frames
