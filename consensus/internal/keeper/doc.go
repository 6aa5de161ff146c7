// Package keeper keeps an archive restorable, and deletes the objects that no restore needs.
//
// The leader runs a Keeper beside its uploads. It has three duties:
//
//	each minute  look for another cluster that writes to the archive, and stop (owner.go)
//	each hour    list new objects (survey.go); tell of losses, and have them uploaded again (mend.go)
//	each day     a round: list all objects, read the new ones (check.go) and some old ones (budget.go),
//	             then delete (delete.go)
//
// A new leader looks and lists at once. The round's progress and all findings are in a note of the
// replicated state (note.go), so a round ends even if leaders change often.
//
// # One rule deletes
//
// The oldest kept base is the newest sound base that is older than the time to keep. An object from before
// that base is deleted, unless a kept base or a row names it. An epoch that the cluster has taken over
// follows the same rule. All of it counts as before the cluster's first base once its end is old enough too.
// A shorter time to keep takes effect after a day (keep.go).
//
// # Invariants
//
//  1. A Keeper deletes only in its own epoch, and in epochs that it has taken over.
//  2. Marks stay, so a cluster that was taken over stays stopped.
//  3. Bases are deleted first. So a crash leaves no base without its segments or entries.
//  4. Time that a clock has skipped makes no object older.
//  5. With a bucket, memory grows with the number of bases and segments, but not with the objects of entries.
//  6. A base is deleted only in a round that has read the oldest kept base and found it sound (proof.go).
package keeper
