// Package core is the replicated state, and executes entries on it.
//
// State knows nothing of Raft, clocks or sockets. It is fed committed entries in order, on
// one goroutine, and derives from them the journal, the streams' revisions, the sessions and
// the deduplication window. Two states that were fed the same entries hold the same rows,
// however the entries were batched and however often the states were closed, killed and
// opened again in between. The proposer stamps the values that vary between nodes or runs
// (time, epoch, feature level) into the entry's header. internal/project/pure_test.go
// keeps clocks, random numbers, goroutines and the network out of this package.
//
// The goroutine that feeds the state calls, per batch of the Raft log:
//
//	Apply, ApplyConfiguration …  change the state in memory and return outcomes
//	Publish                      shows all changes to readers at once
//	Freeze                       now and then: returns the published state to be flushed
//
// Flush.Run, View and the accessors marked so may be called from any goroutine.
//
// # A commit
//
// The bytes of the protobuf message edri.v1.Commit are the commit, on the wire
// and in the log. CheckCommit validates them where they enter the cluster;
// Seal.Append adds a seal for apply (fields from 15 on; concatenation is protobuf's
// merge). Apply trusts these bytes. If it cannot decode them, it returns
// ErrUndecodable, which stops the node: a node that skipped an entry would
// silently hold another history than its peers.
//
// Apply executes a commit in this order:
//
//  1. An entry or a commit of another epoch: epoch_changed; nothing is consumed.
//  2. Session. Unknown, or opened by another principal: session_expired. Sequences
//     up to the last executed one are repeats and get the kept result, byte for byte;
//     a sequence whose result is no longer kept is outcome_unknown; a range that
//     overlaps executed sequences is invalid; a gap is unavailable. None of these is
//     consumed. All but session_expired count as use of the session, and drop the
//     results up to acked_through.
//  3. Rights were taken away since the commit was checked: unavailable, see seal.go;
//     nothing is consumed.
//  4. Each operation in order. An append looks for its (source, id) first, so
//     that a duplicate is a success even where `expected` would fail, then at
//     `expected`. duplicate.go says when an append is a duplicate.
//  5. All operations succeed, or none takes effect. One that fails does not stop
//     the check of those after it: they see the changes of the successful ones
//     before them, as if the failing ones were absent. A commit of one operation
//     fails with that operation's error, a longer one with check_failed and all
//     violations. With `each` the successful ones take effect, and the others'
//     errors are their results.
//  6. The session's sequence is consumed and the result kept, also of a failure.
//
// Operations that change sessions or the cluster itself (open_session, open_producer, close_session, delete_producer
// and the internal operations of internal.go) must be alone in their commit.
//
// The text of an error that apply makes is part of a kept result and therefore of the replicated state: change it only
// with the feature level, and make it of nothing but replicated values (no path, address, or order of a map).
// golden_test.go checks apply against the results, rows and state hashes of released versions.
//
// # State machines
//
// Packages above this one execute operations 16-99 and 128-255. Each has a table with one row for each of its
// operations: number, name, decode, check, apply and rights (Op, op.go). The table is part of a StateMachine, which
// stores its own rows in the state and works in the transaction of the whole commit (mux.go, tx.go). Its other
// functions tell it of the changes that took effect (Observe, notes.go) and, on the leader, show it operations before
// they are proposed (Admit, admit.go). It proposes operations of its own with consensus.Node.Propose or Enqueue.
//
// To add an operation, add a number in internal/format/ops and a row in a machine's table. If clients may send it, also
// add a message in edri.v1.Op. tables_test.go checks that the tables match the schema.
//
// # Idempotence
//
// A session keeps its last results until the client acknowledges them, up to 256 results and 64 KiB. The newest result
// is kept even if it is larger. An erasure drops the results that may contain deleted data (leftovers.go).
//
// The deduplication window holds the fingerprints of the last W events. A commit's events are compared with each other,
// and with the window as it was when the commit began. A change of W takes effect with the next commit. Lowering W
// drops old fingerprints at once. Raising W does not bring them back: the window grows as new events arrive. The
// window's memory is outside the Go heap (window.go), so Close must not run concurrently with Apply.
//
// # The state
//
// One row of the table meta says up to which entry the other rows are current;
// they are written together. Tables (integers big-endian, BE8 of 8 bytes):
//
//	meta          "core" -> see meta.go; "configuration" -> BE8 index, Raft's bytes;
//	              "editions" -> see seal.go; "lineage" -> see copies.go
//	streams       name -> BE8 revision, BE8 position of its last event, and if it was
//	              purged BE8 position up to which
//	sessions      BE8 id -> see session_row.go
//	producers     name -> BE8 session id
//	fingerprints  BE8 first position -> 24 bytes for each event that one entry
//	              appended; gapless, kept for at least the window
//	members       server id -> see member_row.go
//	settings      name -> BE8 value; rules of retention, see rules.go
//	purges        stream -> BE8 position of the last event that is purged
//	              0xff, BE8 position -> the same position: a single purged event
//	pins          see pins.go
//
// and one table for each StateMachine, under its name.
package core
