// Package store keeps tables of sorted rows in one bbolt file and writes them
// behind. A change is in memory at once, and the state machine goes on without
// the disk; every so often one synced transaction brings all published changes to the
// file. After a crash, replaying the replicated log restores the changes that were not
// flushed, so the file needs to be consistent, not recent.
//
// # Layers
//
// A row is looked up from the top down; the first layer that knows the key
// decides. A deleted row is a tombstone, which hides the row in the layers below.
//
//	scratch    one commit's changes, merged on success, else dropped    ┐ owned by the
//	active     changes since the last Freeze, a copy-on-write B-tree    ┘ apply goroutine
//	frozen     rows that the running flush writes; immutable            ┐ shared by views,
//	file       the last flush's bbolt read transaction, counted         ┘ immutable
//
// Publish makes a copy of the active layer visible to views; copying is cheap
// because nodes are shared until one side changes them. Freeze turns the
// active layer into the frozen one. When Flush has committed it, one step under
// the lock drops the frozen layer and moves on to a new read transaction, so a
// view sees the same rows before and after, and never half a Publish.
//
//	        Put, Delete        Freeze              Flush
//	scratch ────────▶ active ────────▶ frozen ────────▶ file
//	          Merge     │ Publish        │                │
//	                    └──────────▶ View ◀───────────────┘
//
// # Goroutines and locks
//
// One goroutine, apply, calls Begin, all methods of the Tx and its scratches,
// Publish and Freeze. Any goroutine may call the rest. At most one layer is
// frozen; Flush runs on another goroutine while apply goes on. Locks, in
// order: DB.flushMu (a commit, a check), then DB.mu (which layers are current;
// held for a few instructions) or openViews.mu.
//
// Every read holds a bbolt read transaction through a count of references. bbolt
// cannot reuse pages that an open one sees, so a view held for long makes the
// file grow; and it cannot move its memory map while one is open, so the file
// is mapped once, far larger than it is (Config.InitialMmap).
//
// # A file larger than memory
//
// A read waits for each page that the system has dropped. Tx.Cold tells apply of that, and with
// Tx.Prefetch it has many pages read at a time. A flush keeps each leaf that it changes in memory:
// the caller bounds them by DB.DirtyLeaves.
//
// # Deleted rows
//
// bbolt leaves deleted and replaced rows in free pages until it uses these again. A copy
// (Pin.WriteTo) has zeros there, and Wipe writes zeros there in the file itself.
//
// # Damage
//
// bbolt checksums its two meta pages and nothing else. A row here is
//
//	value | CRC-32C u32 little endian
//
// with the checksum over the table's name, the key's length, the key and the
// value (row.go), checked at every read from the file. Reads do not go through
// bbolt's cursors, which trust every page, but through our own (cursor.go): each
// page must be in use and fit the branch that leads to it, and a row that is not found must
// lie between sound neighbours, so that damage does not hide rows either. At open
// the skeleton of the file is checked (CheckBolt). So damage is ErrCorrupt, and
// neither a wrong value nor a wrong "there is none".
//
// A flush checks every page that bbolt is about to write anew (check_rewritten_pages.go, check_merged_pages.go), so that it
// does not make damage look sound. BoltPages gives the same cursors to the journal.
//
// One kind of damage remains: a write that the disk reported and never made leaves a
// page that is old but whole. Check, which reads everything, finds some of these, and
// so does Scrub, at a pace. Only comparing digests between nodes shows the rest.
//
// # Errors
//
// An error of a flush may leave its rows in the file or not (a failed bbolt
// commit can be visible afterwards), and after a failed sync the page cache may
// show data that the disk does not have. So the DB is failed from then on: every later
// call returns that error, and the process must exit and replay.
package store
