// Package export writes the history as Parquet files, for edri events export.
//
//	day=2026-03-01/EPOCH-FIRST-LAST.parquet   the selected events of the positions [FIRST, LAST]
//	_export/RUN-RANDOM-STEP.json              the checkpoint; step 0 is a run's claim
//
// # Each event is in exactly one file
//
// The upload of a killed process may arrive late, and two processes may run at once. The store has no
// locks. So a file's range is decided before its upload, and whoever writes that range uses the same name.
//
//  1. A run claims the destination with a number above all others. Then it reads the newest checkpoint.
//  2. To decide anything, a run writes a checkpoint and then lists the claims. A higher claim ends the run.
//  3. Without a higher claim, every later run reads this checkpoint or a successor.
//
// These are the ballots of Paxos, with one shared disk.
//
//	killed                          the next run
//	while it fills a file           reads the events again; the local file has no name
//	after it has named the file     writes exactly that range, under that name
//	after the upload                finds the file, and goes on behind it
//	before it has moved the hold    moves the hold
//
// # What stops an export
//
// The checkpoint has the filter, the caller's rights to read, and the cluster's epochs. A run compares
// them before its claim, so a mistaken command does not stop a running export. It checks rights and
// claims again while it reads. It cannot notice a right that is taken and given back between two checks.
//
// A new export begins with the events that are left. Later, a read that may lack deleted events is a gap.
// An erasure does not reach the files.
//
// # Files have no page index
//
// The library always writes a page index. For a column without bounds, that index says that all values are
// empty, and Spark then skips the pages. It also cuts long bounds within a character. So each file loses
// its page index before the upload, and Repair does the same for older files. Row groups keep their statistics.
//
// One goroutine does all the work. It keeps one row group in memory.
//
// # Reasons
//
// Some servers accept a conditional write and ignore its condition, so the claims need only consistent lists. A lease
// would trust clocks, and a restart would have to wait for it. A lock in the cluster would not stop a restored copy.
// The subscription that holds retention selects all events, because nobody can tell afterwards whether a deleted event
// matched the export's filter.
package export
