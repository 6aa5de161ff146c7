// Package owners finds and erases all data of one person or tenant.
//
// An owner is a prefix of names, so no other state machine knows about owners. The state machine here only stores the
// progress of each erasure. The leader does the work, with the ordinary operations of the other machines (lead.go).
//
//	runs ──▶ data ──▶ disks ──▶ done
//	  ▲       │ ▲       │
//	  └───────┘ └───────┘ a run was started, or data was written meanwhile
//
// Each step begins with a search of the state and the journal (find.go), and deletes what it has found (lead_delete.go).
// So a new leader needs no cursor. Data by which other data is found is deleted last: a request after its response, and a
// run after its children. A step may write output after its run is deleted. The leader remembers the runs for that, and a
// new leader takes the late output of all deleted runs instead (erasedRuns).
//
// The search has the cluster's rights, because a list silently omits what its caller may not read. The rights of the
// principal who started the erasure are checked against the result, before each step.
//
//	key        row
//	'o' owner  BE8 revision | BE8 position of the last audit event | Erasure as JSON, while it is open
//	'd' owner  the same, once it is done
//
// Apply does not read the JSON. The row holds only names and numbers, because it is never erased.
//
// # Reasons
//
// A prefix needs no new field or index, and continuations and default child ids keep it. An attribute would need a
// declaration, and children would not inherit it. The permission erase is separate from control, so that no existing
// role gains it in an upgrade.
//
// The ids of runs outside the prefix may be reused for other owners, so their histories are purged by the runs'
// numbers. A child records its parent and up to 15 of its highest ancestors, so that it is found after they are
// deleted. A blob outside the prefix records the runs after which it was named, and is deleted with the last of them.
//
// A run that ends with an unresolved failure may be the only record of a refund that is owed. So it blocks the erasure
// before any of its data is deleted, because a retry may need that data.
//
// An owner starts an erasure of the disks at once. If another is unfinished, it waits for that one, for at most an
// hour. A fixed hour between erasures would cost less, but nobody could wait for a receipt. Each search reads all runs,
// delayed events and puts of keys, so start all erasures first if you erase many owners.
package owners
