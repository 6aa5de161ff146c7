// Package checking tells a worker's packages that the program only replays histories,
// and ends the program afterwards.
//
// `edri workflow check -- PROGRAM` runs the program of a worker as it is, with its managers,
// its HTTP server and all else that goes on for ever. So the program cannot be relied on to
// end by itself.
//
//	program starts ──▶ Expect ──────── no replay within the time ───────┐
//	Runner.Run ──▶ Begin, replay, Done ── no other within the time ──▶ SIGTERM ──▶ exit
//
// A program in another language connects to a temporary node instead, whose host has the Runner.
// The context of that connection carries the [Check].
//
// The program is new code that nobody has deployed, so its client talks to an empty cluster inside the process. That
// cluster accepts each change and keeps none, because most programs create their buckets and schedules first, and exit
// if that fails. A program that needs a value from the cluster before Runner.Run must replay its histories in a test
// instead. A program that contains a node does not start.
package checking
