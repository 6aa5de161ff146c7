// Package raftlog keeps a node's Raft log, term and vote on disk. It wraps hashicorp's
// raft-wal and raft-boltdb, so that damaged data is noticed and a failed write
// stops the node.
//
// # Why wrappers
//
// Raft only logs some storage errors and continues. That is unsafe, because after a failed fsync the page cache may
// hold data that the disk lacks. This package calls Config.Fatal before it returns any write or sync error. In
// production, Fatal does not return.
//
// Neither library reliably detects a flipped bit. raft-wal checks only the CRC of the last batch, and handles other
// damage by truncating the log there. bbolt checks its two meta pages and falls back to the older page, which would
// lose a vote. So this package adds these checks:
//
//   - every log record has a CRC32C, and every read checks that CRC and the record's index (codec.go);
//   - before the log opens, every segment is read once and every batch checked
//     (scan.go). Damage anywhere but in the last, unsynced batch is ErrCorrupt, with
//     file and offset; a torn last batch was never acknowledged and is zeroed;
//   - the list of segments is a small file that is replaced atomically and has a CRC (meta.go), because an outdated
//     list makes raft-wal delete the newest segment;
//   - the stable store keeps one row with a CRC and the number of the transaction
//     that wrote it, and both meta pages must be valid (term_and_vote.go).
//
// # What raft-wal v0.4.0 gets wrong, and where it is corrected
//
//   - Segments are always labelled with the built-in codec, so a log with a custom codec cannot be reopened (its pull
//     request 20): filer.go sets the right label.
//   - Deleting a suffix marks the tail as sealed without writing its index; after
//     the next start no entry of it can be read (its issue 31): filer.go reads such
//     a segment with an index in memory.
//   - A crash between sealing a segment and recording that leaves a tail that
//     refuses every append: recover.go completes the rotation.
//   - If the batch that seals a segment is torn, the tail also refuses every append: recover.go zeroes that batch.
//   - A delete right after a segment filled up does not wait for the rotation,
//     which then seals the new tail: log.go waits.
//   - A tail that is reopened does not sync its directory: recover.go does.
//   - Close leaves the meta store open and does not wait: log.go does both.
//
// # A leader's syncs
//
// Raft syncs a leader's entries before it sends them. Log.Write returns before the sync, so that the leader and the
// followers sync in parallel (unsynced.go). After a power loss, several batches at the end may therefore be torn
// (partly written), and complete batches may follow torn batches. Each batch records which earlier entries were not
// synced yet, so corruption can still be distinguished from a torn write (torn_tail.go).
//
// # Segment files
//
// A new segment is filled with zeros, and synced with its directory before the first append. The zeros are really
// written, because overwriting needs no commit of the file system's journal, which halves the time of a sync. Only
// zeros follow the last batch. That makes a torn write recognisable: the missing bytes are still zero. The next
// segment's zeros are written in small pieces while the tail (the last segment) fills (next_file.go).
//
// Large batches use the disk's full bandwidth, and zeros would double the bytes written. So after large batches, the
// next segment is only allocated. If small batches follow, zeros are written just ahead of them (zero_ahead.go).
// Large batches leave the page cache soon after they are written.
// A log's first segment is also only allocated, so that a new node or a restore does not wait for 32 MiB of zeros.
//
// # Concurrency
//
// All methods of Log and Stable may be called from any goroutine. A Log owns three goroutines: one watches for stalls,
// one prepares the next segment file, and one syncs for Write. Close stops them and waits for them. raft-wal's
// goroutine for rotation is idle by then, and ends by itself. So does the goroutine that closes a deleted file.
package raftlog
