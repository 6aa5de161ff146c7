// Package cron fires schedules at their times, and appends events that are to come later.
//
// # The machine
//
// Machine is the part that every node executes alike: it has the schedules, how far the
// times of each are dealt with, and their outcomes. It knows no expression and no zone.
// The leader's loop (lead.go) works out the times, and proposes an advance: fire for these
// nominal times, those others were missed, this one is next. Apply takes it only if it
// fits the current state:
//
//	        advance: next, due                advance: fires, missed, next
//	(made) ────────────────────▶ waits ──────────────────────────┐
//	  ▲                           │  ▲                           │
//	  │ update, resume            │  └───────────────────────────┘
//	  │ (times after now)         │ no time left, or the limit is reached
//	  └──────── paused ◀──────────┤
//	                              ▼
//	                            ended
//
// A change does not lose the times that had come before it, see earlier_specs.go: jitter may delay
// them, or no node led. Apply keeps the spec by which they fire, and the leader tells them.
//
// Invariants after every operation:
//
//   - Nominal times that were fired for strictly increase: none is fired for twice, by
//     whatever leader, and through is at or above all of them.
//   - Nothing fires before the entry's time has reached due. That time is the median of
//     the nodes' clocks, so that one wrong clock makes nothing early, and does not move
//     through beyond the other nodes' time.
//   - Each time is fired for, or told: skipped, missed and failed are events of the
//     stream schedule/NAME.
//   - A fire's effects stand in the commit that moves through: event, request or keys,
//     next time, counters.
//
// The id of a fire is number/kind/[batch/]nominal time. The number is a hash in the id of an event, and
// otherwise the schedule's incarnation. A run has the fire's hash as its cause. See fire_ids.go.
//
// # Why the loop proposes fires, and timers do not
//
// A row of the table of timers could fire a schedule in apply, but not work out the next
// time, nor, after an outage, the times to make up for: that takes expressions. The leader
// would have to propose a second operation for each fire, and decide about missed times in
// a third. So its loop has the due times in memory, ordered, and proposes all due fires
// in the order of their nominal times. Delayed events, which have one time each, are rows of the table.
//
// # Rows
//
// Integers are big-endian (BE8: 8 bytes) or uvarints; layouts stand beside the types.
//
//	key                             row
//	's' name                        definition: incarnation, created, spec
//	't' BE8 incarnation             state: through, next, due, counters, paused, name
//	'f' BE8 incarnation, BE8 batch  backfill that is under way: cursor, to
//	'r' BE8 incarnation, run        run: a fire began it, and it has not ended
//	'g' BE8 incarnation, BE8 batch, run  the same of a fire of a backfill
//	'q' run                         the same by its end: BE8 incarnation, batch of a backfill
//	'b' BE8 incarnation, BE8 n      fire that waits for the end of another
//	'e' BE8 incarnation, BE8 until  earlier spec, for times up to a change: paused, spec
//	'm' BE8 incarnation             core.Granted of its maker, unless that may do everything
//	'l' 16 bytes of identity        delayed event: at, timer, digest, stream, event
//	'n'                             number of schedules
//
// A run is a byte, the kind of its action, and a BE8 number: of a request its position.
//
// # Actions
//
// Each kind of action is an implementation of action, see there. A fire is an attempt
// (core.Tx.Attempt): if it fails midway, it leaves nothing but the event that tells
// of it.
//
// # Overlap
//
// Fires overlap if their action is lasting: if it has an end. Apply decides whether a run
// is still open. The machine that ends a run tells of it (the router for requests, as
// router.Ender) in the same transaction, and the waiting fires are made there.
//
// With cancel-other a fire waits for the end of the runs that it has canceled: those of
// workflows clean up, requests end at once. A fire that comes meanwhile takes its place.
//
// A backfill leaves out no time, whatever the schedule's policy. Its runs are kept apart from
// the others, so that neither blocks the other, unless all runs have one id. A backfill waits
// for the end of its own run before it fires for the next time.
//
// # Crashes
//
//	crash                                     then
//	before an advance is in the log           the next leader works it out again
//	in the log, not applied everywhere        it is applied once, by everyone
//	two leaders propose the same              the second finds another next: no effect
//	the leader's time was ahead               apply finds it not due: no effect, and the
//	                                          loop tries again
//	no leader for less than 10 s              all fires are made, late
//	no leader for longer                      the catch-up policy decides
//	a restore                                 missed times count toward a limit (after_restore.go)
//	a zone has other rules                    the leader works out the next times anew
//	during a backfill                         it goes on from its cursor
//
// # Expressions
//
// See expr.go, wall_clock.go and package crontab. robfig/cron panics on some texts, tries every second of five
// years on others, and misses or doubles fires where a zone's offset changes. It is
// asked about a calendar without zones only, and the answer is mapped here.
package cron
