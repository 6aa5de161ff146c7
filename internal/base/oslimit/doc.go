// Package oslimit shares out the system's limits on this process: open files, address space and memory.
//
// A node stops if it cannot create a file for its data. So nothing that others can make it open may
// take the last descriptors. The system always hands out the lowest free descriptor, so a descriptor
// of n proves that n files are open. Each kind of user may keep only descriptors below its ceiling:
//
//	0 ─────────────────── Visitor ── Push ── Client ── Trusted ── Member ── the node's data ── limit
//
// That needs no counter, and it also covers the files that libraries open.
package oslimit
