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
package checking
