// Package raftlog keeps a node's Raft log, term and vote on disk. It wraps hashicorp's
// raft-wal and raft-boltdb, so that damaged data is noticed and a failed write
// stops the node.
//
// # Why wrappers
//
// Raft logs some storage errors and goes on; after a failed fsync the page cache
// may lie, so going on is not safe. Every write or sync error here calls
// Config.Fatal before it is returned, and a production Fatal does not return.
//
// Neither store notices a flipped bit where it matters: raft-wal checks the CRC of
// the last batch only, and "recovers" from everything else by cutting the log
// there; bbolt checks its two meta pages and falls back to the older one, which
// would forget a vote. So:
//
//   - every log record carries a CRC32C over all of itself and is checked, with the
//     index that was asked for, on every read (codec.go);
//   - before the log opens, every segment is read once and every batch checked
//     (scan.go). Damage anywhere but in the last, unsynced batch is ErrCorrupt, with
//     file and offset; a torn last batch was never acknowledged and is zeroed;
//   - the list of segments is a small file that is replaced whole and carries a CRC
//     (meta.go), because a list that is one transaction old makes raft-wal delete
//     the newest segment;
//   - the stable store keeps one row with a CRC and the number of the transaction
//     that wrote it, and both meta pages must be valid (stable.go).
//
// # What raft-wal v0.4.0 gets wrong, and where it is corrected
//
//   - Segments are always labelled with the built-in codec, so that a log with
//     another one does not open a second time (its pull request 20): filer.go.
//   - Deleting a suffix marks the tail as sealed without writing its index; after
//     the next start no entry of it can be read (its issue 31): filer.go reads such
//     a segment with an index in memory.
//   - A crash between sealing a segment and recording that leaves a tail that
//     refuses every append: recover.go completes the rotation.
//   - A torn sealing batch leaves the same: recover.go zeroes it first.
//   - A delete right after a segment filled up does not wait for the rotation,
//     which then seals the new tail: log.go waits.
//   - A tail that is reopened does not sync its directory: recover.go does.
//   - Close leaves the meta store open and does not wait: log.go does both.
//
// # A leader's syncs
//
// raft syncs a leader's entries before it sends them. Log.Write returns before the sync, so
// that the leader's disk works beside the followers' (unsynced.go). After a loss of power
// several batches at the end may be torn then, and whole ones may stand behind torn ones. Each
// says which entries before it were not synced, so that damage is still told from a tear
// (judge.go).
//
// # Segment files
//
// A segment is created full of zeros (written, not only allocated: an overwrite
// needs no journal commit of the file system, which halves the time of a sync
// here) and synced with its directory before its first append. Beyond the last
// batch there are zeros only. This is what makes a torn write recognisable: what did
// not arrive is still zero. The next segment's zeros are written in small pieces while the
// tail fills (spare.go).
//
// Large batches reach the disk's limit, and zeros would double their bytes. After them the next
// segment is only allocated. If small batches follow, they write their own zeros (runway.go).
//
// # Concurrency
//
// All methods of Log and Stable may be called from any goroutine. A Log owns three
// goroutines: the stall watch, the preparation of the next segment file, and the syncs of
// Write. Close stops them and waits. raft-wal's own, for the rotation, has nothing left to do
// then and ends by itself.
package raftlog
