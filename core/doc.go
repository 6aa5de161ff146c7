// Package core is the replicated state, and executes entries on it.
//
// State knows nothing of Raft, clocks or sockets. It is fed committed Raft entries in order, on one goroutine, and
// derives from them the journal, the streams' revisions, the client sessions and the deduplication window (the recent
// events among which duplicates are detected). Two states that were fed the same entries hold the same rows, however
// the entries were batched and however often the states were closed, killed and opened again in between. The leader
// writes the values that vary between nodes or runs (time, epoch, feature level) into the entry's header.
// internal/project/pure_test.go keeps clocks, random numbers, goroutines and the network out of this package.
//
// The goroutine that feeds the state calls, per batch of the Raft log:
//
//	Apply, ApplyConfiguration …  change the state in memory and return outcomes
//	Publish                      shows all changes to readers at once
//	Freeze                       now and then: returns the published state to be flushed
//
// Flush.Run, View and the methods whose comments say so may be called from any goroutine.
//
// # The parts
//
// State owns the files and what readers see. Its applier has everything that an entry may change, and a Tx reaches only
// that. These packages in internal each own a format or some tables, and know nothing of state machines:
//
//	codec     Raft entries, commits, operations and results
//	rows      the tables, the hash of what is written, and the row of the last applied entry
//	heads     each stream's last revision and position
//	dedup     the deduplication window
//	sessions  client sessions and producers
//	members   the cluster's nodes and membership changes
//	archived  the records about the archive
//	lost      the records of events that a reader has lost
//
// # A commit
//
// A commit is an encoded protobuf message edri.v1.Commit, both on the network and in the Raft log. The node that
// receives a commit validates it with CheckCommit. Seal.Append then adds the seal: the fields from 15 on, such as the
// sender. Appending them is enough, because protobuf merges concatenated messages. Apply trusts these bytes. If it
// cannot decode them, it returns ErrUndecodable, which stops the node. A node that skipped an entry would silently hold
// a different history from its peers.
//
// Apply executes a commit in this order:
//
//  1. If the entry or the commit belongs to another epoch, the commit fails with epoch_changed. It uses up no
//     sequence number of its client session.
//  2. If the session is unknown, or another principal opened it, the commit fails with session_expired. A commit
//     whose sequence numbers were already executed is a retry. It gets the stored result, byte for byte, or
//     outcome_unknown if that result is no longer kept. A range of numbers that only overlaps executed numbers fails
//     with invalid. A gap in the numbers fails with unavailable. None of these cases uses up a number. All but
//     session_expired count as use of the session, and drop the stored results up to the field acked_through.
//  3. If permissions were revoked after the commit was checked, it fails with unavailable (seal.go). It uses up no
//     sequence number.
//  4. The operations run in order. An append first looks for an event with the same source and id, and only then
//     checks the expected revision. So a duplicate succeeds even if that check would fail. duplicate.go says when an
//     append is a duplicate.
//  5. All operations succeed, or none takes effect. After an operation fails, the later operations are still checked.
//     They see only the changes of the successful operations before them. A commit with one operation fails with that
//     operation's error. A longer commit fails with check_failed and lists all errors. With the flag `each`, the
//     successful operations take effect, and each failed operation has its error as its result.
//  6. The commit uses up its sequence number, and the session stores the result, even if the commit failed.
//
// Operations that change sessions or the cluster itself (open_session, open_producer, close_session, delete_producer
// and the internal operations of cluster_ops.go) must be alone in their commit.
//
// Sessions store the results of commits, so the text of an error from Apply is part of the replicated state. Change
// such a text only with a new feature level. Build it only from replicated values, never from a path, an address or the
// order of a map. golden_test.go checks Apply against the results, rows and state hashes of released versions.
//
// # State machines
//
// Other packages execute the operations 16-99 and 128-255. Each provides a StateMachine that lists its operations, with
// their number, name, permissions, and functions to decode, check and apply them (Op, op.go). A state machine stores
// its own rows in the state, and works in the transaction of the whole commit (mux.go, tx.go). Its Observe function
// receives the changes that took effect (notes.go). On the leader, its Admit function checks operations before they
// enter the Raft log (admit.go). A state machine submits its own operations with consensus.Node.Propose or Enqueue.
//
// To add an operation, give it a number in internal/format/ops, and list it in a machine's Ops. If clients may send it,
// also add a message in edri.v1.Op. tables_test.go checks that the tables match the schema.
//
// # Idempotence
//
// A session keeps its last results until the client acknowledges them, up to 256 results and 64 KiB. The newest result
// is kept even if it is larger. An erasure drops the results that may contain deleted data (erase.go).
//
// The deduplication window holds the fingerprints (identifying hashes) of the last W events, where W is SettingWindow.
// A commit's events are compared with each other, and with the window as it was when the commit began. A change of W
// takes effect with the next commit. Lowering W drops old fingerprints at once. Raising W does not bring them back: the
// window grows as new events arrive. The window's memory is outside the Go heap (package dedup), so Close must not run
// concurrently with Apply.
//
// # The state
//
// One row of the table "meta" records the last applied Raft entry. It is written together with the other rows. Integers
// are big-endian, and BE8 is an integer of 8 bytes. The stored layout is:
//
//	meta          "core" -> see rows.Meta; "configuration" -> BE8 index, Raft's bytes;
//	              "editions" -> see seal.go; "lineage" -> see restore.go
//	streams       name -> BE8 revision, BE8 position of its last event, and if it was
//	              purged BE8 position up to which
//	sessions      BE8 id -> see package sessions
//	producers     name -> BE8 session id
//	fingerprints  BE8 first position -> 24 bytes for each event that one entry
//	              appended; gapless, kept for at least the window
//	members       server id -> see package members
//	settings      name -> BE8 value; rules of retention, see retention_rules.go
//	purges        stream -> BE8 position of the last event that is purged
//	              0xff, BE8 position -> the same position: a single purged event
//	pins          see retention_pins.go
//
// Each StateMachine also has one table, under its name.
//
// # Checks of streams
//
// The operation check_stream has an append's condition and no event. There are no conditions by tags or queries,
// because apply cannot read the journal. A duplicate event does not excuse such a check, because the commit's other
// changes would then be unchecked. A worker sends the check as an append without an event. A host that does not know
// checks refuses that, while it would ignore a new field and commit the other effects.
package core
