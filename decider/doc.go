// Package decider keeps an aggregate, such as a bank account, as a stream of events. You write two functions.
// Decide turns a command into events, and Evolve applies an event to the state. A [Decider] loads the stream, calls
// them, and appends the new events if the stream has not changed meanwhile. docs/guides/events/event-sourcing.md is the manual.
//
// # Why a command with an id takes effect once
//
// Each event of the command carries the id. A repeat loads the stream up to some revision, and looks for the id. If
// the id is missing, an earlier commit may still be on its way. But that commit expects this revision or a lower one,
// so at most one of the two succeeds. If the repeat loses, it loads the stream again and finds the id.
//
// # Stored form
//
// The Python and TypeScript SDKs use the same form. Each event has the attribute edridecided, by which a worker knows
// a decider's conflict from others. The events of a command with an id have three more attributes:
//
//	commandid      the id
//	commanddigest  the digest of [NAME, JSON]
//	subject        the id again, because the node has an index of subjects
//
// NAME is the name of the command's type. A stream's snapshots are in a key that is named after the stream. A snapshot
// is stored only when an event follows it, in a commit of its own.
//
//	{"code": digest of the code, "shape": digest of the initial state, "revision": 100, "position": 4711, "state": ...,
//	 "shared": ..., "ids": [{"id": ..., "digest": ..., "position": ...}, ...], "olderIds": position, or 0,
//	 "others": [older snapshots, the newest first]}
//
// The list has the 1,000 most recent ids, the oldest first. olderIds is the position of the first id that has left it.
// shared lists the places of the state that hold one object. Each language has its own form of code and shared.
// Snapshots of release 0.7.0 lack code, shared and others, and that release ignores them.
// A digest is the first 16 hexadecimal digits of the digest that a step named "decider" has for this JSON.
package decider
