// Package transport is the way between nodes: one TCP port, the raft port, that
// carries Raft's own calls, the introductions of nodes that look for their
// cluster, requests that a follower forwards to the leader, and sealed segments of
// the journal.
//
//	connection   first 8 bytes            then
//	raft         "edri" 1 'r' 0 0         hashicorp/raft's network transport
//	hello        "edri" 1 'h' 0 0         a line of JSON each way
//	forward      "edri" 1 'f' 0 0         frames, see frame.go
//	segment      "edri" 1 's' 0 0         one sealed segment, see segments.go
//	image        "edri" 1 'i' 0 0         state and journal come back, see state_copy.go
//	api          "edri" 1 'a' 0 0         HTTP: calls that a node passes on to the leader
//
// The server id of the intended receiver follows the first 8 bytes (preamble.go). Raft uses a node's server id as
// its address. The real network address is looked up for each call (resolve.go).
//
// A connection that starts with other bytes is closed before any decoder reads from it. If Config.Security is set,
// a TLS handshake comes first. Each side presents a certificate that names the node in its server id (tls.go).
//
// # Faults of raft 1.7.3, and where they are corrected
//
//   - Raft handles heartbeats on the transport's goroutines, where they change the term and state concurrently with
//     the main loop (raft issue 695). heartbeat.go answers the heartbeats that change nothing, and passes all other
//     heartbeats to the main loop.
//   - The main loop reads a snapshot from the network, and cannot vote or apply entries meanwhile. receive.go first
//     receives the whole snapshot and the segments that it refers to, and then gives Raft an empty stream.
//   - After Raft's transport answers a call with an error, it continues reading, and decodes the rest of a snapshot
//     as calls. raft.go reads a refused snapshot to its end, and conn.go closes a connection that fails during a
//     call.
//   - A snapshot's timeout depends only on its size. Raft may wait hours for a dead peer, but give up on a peer
//     that is still fetching segments. conn.go waits as long as the peer answers heartbeats.
//   - A follower commits entries of its own log that the call did not compare with the
//     leader's: commit_index_limit.go bounds the commit index.
//   - A follower cannot tell how far it lags behind the leader: backlog.go records the leader's commit index.
//   - If a follower has copied its state outside Raft, the leader steps back through its whole log, one entry per
//     call. snapshot_base.go prevents that.
//   - A voter refuses a candidate whose promotion to voter it has not seen yet, although no other candidate may be
//     able to win. voter.go lets Raft consider the candidate.
//   - Raft compares addresses to recognize a repeated vote request or the known leader. A node that took over
//     another node's address could get that node's vote. This package uses server ids as addresses (Config.ID).
//   - An AppendEntries call does not name its intended receiver. preamble.go names the receiver of each connection.
//   - VerifyLeader counts answers to heartbeats that were sent before it was
//     asked: leadership_checks.go numbers the calls.
//   - A leader syncs entries before it sends them, instead of doing both in parallel. So raftlog.Log.Write returns
//     before the sync, and durable.go delays the messages that must wait for the sync.
//   - A deposed leader may send its successor's entries in its own old term: raft.go drops such calls.
//   - After a follower has refused a pipelined call, the leader may never send it entries
//     again: pipeline.go ends the pipeline itself.
//   - A follower that was down waits up to 10 s for its entries, because the leader's pauses between calls have grown.
//     unreachable.go reports a failed call only when the follower answers again.
//   - Two transfers of leadership to one peer that time out can make a node refuse all
//     entries from then on, whenever it leads: see offers in package consensus.
//   - If a transport wrapper omits an optional interface (pre-vote, Close), Raft silently disables that feature.
//     raft.go asserts all of these interfaces.
//
// # An idle leader
//
// raft 1.7.3 calls each follower hundreds of times per second, even if nothing has changed. idle_appends.go delays calls that
// carry no new information, and heartbeat_delay.go delays heartbeats until they are needed. Under a heavy load,
// idle_appends.go also delays a call with only a new commit index, because the next entry is about to carry that index.
//
// If a client waits on a follower, commit_notice.go reports a commit to the follower sooner than Raft would. It does so for
// forwarded commits and reads, and also for readers that wait for new events.
//
// During a steady stream of writes, the leader sends no extra message for such readers, because the next entries soon
// carry the commit index. The follower then applies the committed entries while it syncs the new entries.
//
// # Concurrency
//
// Every type is safe for concurrent use. Port owns all goroutines, and Close
// waits for them.
package transport
