// Package consensus replicates the state of package core to all nodes of a cluster, using Raft.
//
// A Node checks the commits that clients send to it, and seals them: it adds data such as the caller's identity. The
// leader then proposes the commits (writes_submit.go, writes_forward.go, writes_proposer.go), and Raft orders them.
// Each node applies the committed entries to its core.State (files_fsm.go) and wakes the callers that wait for a result
// (writes_waiters.go). A read asks the leader which entry the node must apply before it answers (reads.go).
//
// # Parts
//
// Node opens, connects and closes ten parts. Each part is a type with its own fields and locks, and the names of its
// files begin with the part's name. A part uses only the parts above it in this list:
//
//	succession  leadership transfers, elections after the leader exits, detection of unreachable nodes
//	writes      the path of a commit: check, admit, forward, propose, wait for the result
//	files       storage of the state, the journal and the Raft log; flushes and snapshots
//	reads       waiting until this node is current enough to answer a read
//	members     finding the cluster and the nodes' addresses; adding, replacing and removing nodes
//	health      the nodes' health reports: clocks, disk space, feature level, state hashes, alarms
//	repair      background checks for corruption, replacing a damaged state, backups
//	packing     compression of finished journal files, erasure of purged events
//	archiving   uploads to the archive, and keeping the entries that it lacks
//	leader      the work of a node while it leads
//
// newNode creates the parts in this order. A part's constructor takes the parts that it uses. The new part refers to
// them only through functions and small interfaces, and never gets the Node.
//
// All parts share a few small types that depend on no part (shared*.go). These cover the node's lifetime, stopping
// after a failure, the Raft role, the current state, the data directory, the cluster's time and the alarms.
//
// Node embeds the parts, so their exported methods are methods of Node. Calls that need several parts, such as Status
// and PurgeStream, are defined on Node itself, in node*.go. So is the loop for periodic work.
//
// A start makes every check before it cuts or deletes anything (files_open.go).
//
// At startup the files part, not the repair part, detects a damaged state, because the files part opens the state. The
// node then uses an empty placeholder until the repair part has fetched the state from another node.
//
// # Pulses
//
// Every second, each node asks each other member for its pulse, a report of its clock and health (health_pulse.go). The
// node computes the following results from the pulses, and other code only loads them:
//
//   - The cluster's time, with which the leader stamps entries, is the median of
//     the voters' clocks (health_clocks.go).
//   - A majority of the voters, including the leader, must have their disk reserve free. Otherwise the leader refuses
//     commits that store data with no_space, before it proposes them (health_space.go). Everything else continues. If
//     only the leader lacks space, it transfers the leadership.
//   - The round-trip times to the members decide how many entries and read rounds are in flight, and how long
//     the node waits for answers (health_distances.go).
//   - The cluster's feature level rises when every member's binary supports a higher level (health_feature.go).
//   - The hashes of the state at every 10,000th entry (core/statehash.go) are compared:
//     a node that differs from a majority stops (health_agreement.go).
//   - The leader raises an alarm if a member answers heartbeats but its log makes no progress for 10 s. Raft sends
//     entries separately from heartbeats, and does not report stuck replication (health_replication.go).
//   - The node logs when a member goes away and returns. A member that stops gracefully announces that in a last pulse,
//     so that its absence causes no warning (health_presence.go).
//
// A fault that needs an operator raises an alarm (shared_alarms.go). An alarm is logged once, and the status shows it
// for as long as the fault lasts.
//
// # Backup, restore, inspect
//
// Node.Backup writes the state and the journal at one position, in the format of package backup. It works on any node,
// while the node runs. It first copies the files that can change to the staging directory, and hard-links the other
// files there. Restore turns a backup into the data directory of a one-node cluster with a new epoch. node_restore.go
// has the steps, and core/lineage.go says which data survives. Inspect reads a data directory that no node has open.
package consensus
