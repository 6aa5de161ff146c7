// Package seen remembers which revisions one piece of work has read, such as an attempt of a handler or a decider's command.
//
// A restored cluster gives old revisions to new changes. So after a restore, a client lets a write expect only a revision
// that the same piece of work has read. A read by other code says nothing about the origin of that revision.
//
// A [Revisions] travels in the work's context, and is safe for concurrent use.
package seen
