// Package consensus makes one state of the nodes of a cluster: it is Raft around package
// core.
//
// Node checks and seals the commits that enter at it, and has the leader propose them
// (writes_submit.go, writes_forward.go, writes_proposer.go). Raft orders them. Each node applies
// the committed entries to its core.State (files_fsm.go) and wakes the callers that wait for a
// result (writes_waiters.go).
// Reads ask the leader how far they must wait (reads.go).
//
// # Parts
//
// Node opens, connects and closes ten parts. Each is a type with its own fields and locks,
// and its files begin with its name. A part uses only those above it:
//
//	succession  who leads next: handovers, elections when the leader's process has ended; lost members
//	writes      a commit's way: check, admit, forward, propose, wait for the result
//	files       the generations of state and journal, flushes, snapshots, Raft's log
//	reads       from when on this node may answer a read
//	members     the search for the cluster, and joining, replacing and removing; addresses
//	health      pulses, and their conclusions: time, disk space, feature level, agreement, alarms
//	repair      reading everything for damage, a new state for a damaged one, backups
//	packing     compression of sealed segments, erasure of purged events
//	archiving   uploads to the archive, and keeping the entries that it lacks
//	leader      the work of a node while it leads
//
// newNode makes them in this order. A part's constructor names the parts that it uses; the
// part keeps functions and small interfaces of them, and never gets the Node. All parts share a
// few small types that know no part (shared*.go): the node's lifetime, its end after a failure,
// its role in Raft, the state in force, the data directory, the cluster's time, the alarms.
//
// Node embeds the parts, so that their exported methods are its own. Calls that need several
// parts are methods of Node itself, such as Status and PurgeStream, and so is the one loop for
// periodic work. They stand in node*.go.
//
// One duty is not where its name suggests. At the start, files decides whether the state is
// damaged, because it opens the state. It serves a stand-in until repair has fetched another.
//
// # Pulses
//
// Every second each node asks each other member for its pulse (health_pulse.go): its
// clock, and how it is. The following is computed then, once a second, and only
// loaded where it is needed:
//
//   - The cluster's time, with which the leader stamps entries, is the median of
//     the voters' clocks (health_clocks.go).
//   - While fewer than a majority of the voters, the leader among them, keep
//     their disk's reserve, the leader refuses commits that store with
//     no_space, before they are proposed (health_space.go). All else goes on. A
//     leader that alone has too little hands over.
//   - The cluster's feature level rises when every member's binary applies more
//     (health_feature.go).
//   - The hashes of the state at every 10,000th entry (core/statehash.go) are compared:
//     a node that differs from a majority stops (health_agreement.go).
//   - A member that answers the leader's heartbeats and whose log stands still for
//     10 s nevertheless is an alarm: Raft replicates beside its heartbeats and says
//     nothing when it is stuck (health_replication.go).
//
// A fault that needs a person is an alarm (shared_alarms.go): logged once, and in the
// status as long as it holds.
//
// # Backup, restore, inspect
//
// Node.Backup writes state and journal at one position as a file of package backup,
// on any node and beside everything else: files that can change are copied to the
// staging directory first, all others are linked there. Restore makes a data directory
// from it, a cluster of one in an epoch of its own (node_restore.go has the steps, core/lineage.go
// the parts that survive). Inspect reads a data directory that no node has open.
package consensus
