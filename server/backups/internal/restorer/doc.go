// Package restorer rebuilds a cluster's state and journal from its archive, and verifies an archive.
//
// Open lists the archive once and picks the epoch. Source.Fill extracts the newest sound base at or
// before the target, and applies the entries after it. Package consensus then makes a new cluster of
// the files, as it does of a backup.
//
// Invariants:
//
//  1. Each index is applied once and in order. core.State would not notice a missing entry.
//  2. No entry is applied before the checksum of its whole object has matched.
//  3. Each state hash in an object is compared, also in the object that has the target.
//  4. A restore ends at its target or fails. It never stops earlier by itself.
//
// Only apply knows the positions of an entry's events. So a replay goes past the target to the end of
// the object, drops the changes that are not flushed, and applies the entries up to the target again.
//
// An error with the code check_failed says that the archive cannot give the target.
//
// A target after the last write fails too, because an idle cluster and lost uploads look the same. If the newest
// objects are lost together with the cluster, the archive only looks shorter, so a restore prints the time of its last
// commit. A time needs a zone, because a wrong guess would lose hours of writes.
//
// A restore works around damage if the result is the same: it takes an older base, the overlapping entries of another
// leader, or another copy of a segment. It chooses among several epochs only if the takeover marks decide. A
// verification checks all bytes, but replays only from the newest base, because the replay of a busy week could take
// days.
package restorer
