// Package keeper keeps an archive restorable, and deletes the objects that no restore needs.
//
// The leader runs a Keeper beside its uploads. It has three duties:
//
//	each minute  stop writing if another cluster writes to the archive (owner.go)
//	each hour    list new objects (survey.go); report lost objects and upload them again (repair.go)
//	each day     a round: list all objects, read the new ones (check.go) and some old ones (verify_budget.go),
//	             then delete expired objects (delete.go)
//
// A new leader does the first two duties immediately. The round's progress and all findings are saved in the replicated
// state (saved_progress.go), so a round finishes even if the leader changes often.
//
// # The rule for deleting
//
// A base is a backup from which a restore starts. Among the restorable bases that are older than the retention period
// (State.Keep), only the newest must stay. It is the oldest kept base. An object from before that base is deleted,
// unless a kept base or the replicated state refers to it.
//
// The same rule applies to an epoch that the cluster has taken over. Such an epoch is deleted completely once both its
// end and a base of the cluster's own epoch are older than the retention period.
//
// A shorter retention period takes effect after a day (retention_period.go).
//
// # Invariants
//
//  1. A Keeper deletes only in its own epoch, and in epochs that it has taken over.
//  2. Takeover marks never expire, so a cluster that was taken over stays stopped.
//  3. Bases are deleted first. So a crash leaves no base without its segments or entries.
//  4. A forward jump of the clock does not make objects expire sooner.
//  5. With a bucket, memory grows with the number of bases and segments, but not with the number of entry files.
//  6. A base is deleted only in a round that has read the oldest kept base and found it intact (verify_before_delete.go).
//
// # Reasons
//
// A round reads objects, because a list does not show changed bytes. It reads old objects only within a budget, because
// a daily download of everything can cost far more than the storage. So damage to an old object is found later. Before
// it deletes a base, a round reads the segments of the oldest kept base that the deleted base did not need. If a shared
// segment is damaged, the deleted base was useless too.
//
// The state remembers the bases, because the oldest objects leave no gap if a bucket's lifecycle rule removes them. A
// takeover writes marks and takes no lock, because some servers accept a conditional write and ignore its condition.
// The last takeover wins. If two come at once, both clusters stop with an alarm.
//
// A leader cannot tell an outage from a clock that jumped while it was down, so neither makes objects older. A shorter
// retention period waits, because a typing mistake would otherwise delete backups for good. The period is also recorded
// in the archive, because a restore to an earlier time brings back the setting of that time.
package keeper
