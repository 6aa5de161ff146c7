// Package consensus replicates the state of package core to all nodes of a cluster, using Raft.
//
// A Node checks the commits that clients send to it, and seals them: it adds data such as the caller's identity. The
// leader then proposes the commits (writes_submit.go, writes_forward.go, internal/proposer/proposer.go), and Raft orders them.
// Each node applies the committed entries to its core.State (internal/files/fsm.go) and wakes the callers that wait for a result
// (writes_waiters.go). A read asks the leader which entry the node must apply before it answers (internal/reads/reads.go).
//
// # Parts
//
// Node opens, connects and closes ten parts. Each part is a type with its own fields and locks. A part is either a package
// in internal, or its files here begin with its name. A part uses only the parts above it in this list:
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
// newNode creates the parts in this order, and gives each the parts and functions that it uses. No part gets the Node.
// The other packages in internal serve the parts:
//
//	shared    the node's lifetime, Raft role, current state, cluster time and alarms; stopping after a failure
//	proposer  the leader's queue of commits, and the messages that forward commits to it
//	peercall  the kinds of requests between nodes, and their replies
//	datadir   the data directory: identity, generations and quarantine
//	snapshot  the format of a snapshot, and the files that are being received
//	disk      free disk space
//	archiver  uploads to the archive
//	keeper    checks and deletions in the archive
//
// The parts writes, members, repair and archiving are no packages, because they work with released types such as Caller,
// Done, Introduction, BackupRequest and ArchiveConfig. Node embeds these four, so their exported methods are public.
// inner_parts.go has the public methods of the other parts. Calls that need several parts, such as Status, are in node*.go.
//
// A start makes every check before it cuts or deletes anything (internal/files/open.go).
//
// At startup the files part, not the repair part, detects a damaged state, because the files part opens the state. The
// node then uses an empty placeholder until the repair part has fetched the state from another node.
//
// # Backup, restore, inspect
//
// Node.Backup writes the state and the journal at one position, in the format of package backup. It works on any node,
// while the node runs. It first copies the files that can change to the staging directory, and hard-links the other
// files there. Restore turns a backup into the data directory of a one-node cluster with a new epoch. node_restore.go
// has the steps, and core/restore.go says which data survives. Inspect reads a data directory that no node has open.
//
// # The scrub
//
// Every node reads its sealed segments and its state file once a day, to find corruption (repair_scrub.go). It skips
// the active segment, which every flush reads, and the Raft log, which every start reads. The default rate of 4 MiB/s
// has no measurable cost, and twice that rate cost up to 13% of the appends under full load. The scrub uses pread, so
// that a truncated file causes an error and no memory fault. It reads through the page cache, so it does not see
// corruption under a cached page until the page is evicted.
package consensus
