// Package runoutput defines the events of a run's output, and turns them into the parts that a reader shows.
//
// Several attempts of a step may write at once, since a worker that was given up can wake again. So each
// execution of a step's function is a try with a random name, and the reader counts items by try. It shows
// the newest try, until the event that is committed with the step's result names the winner. It keeps no items, because
// an older try rarely wins. In that case it reads the winner's events again.
//
// docs/internals/host-protocol.md#output has the same rules for the SDKs. A Reader is not safe for concurrent use.
//
// An event that says "begin again" could not separate two workers that write at once. Each event has the run's number
// and the ranges of its history, so a reader recognizes reused ids and resets without the permission to read histories.
// Calls are not named by effect ids, because a reset changes them. A position names an event by its id, because a
// number could name another event after a restore. So a reader that resumes reads the stream from its beginning.
package runoutput
