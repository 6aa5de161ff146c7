// Package engine keeps the runs of workflows, and gives them to the workers that have
// their code.
//
// # The machine
//
// Machine is the part that every node executes alike: which runs there are, and the inbox,
// progress and waits of each. It knows no code. A run's progress is made by advances, each from
// a worker that has run the code:
//
//	start ──▶ busy ──────────────── advance: records, busy ◀─┐
//	           │  worker: runs code, steps                   │ signal, update, cancel,
//	           └──────▶ at rest ──────▶ an entry comes ──────┘ timer, response, event,
//	           │        (no worker)                            child's end, worker lost
//	           ▼
//	advance with an end │ terminate │ timeout ──▶ ended ──▶ forgotten, by retention
//
// Actions of others on a run go into its inbox, and never touch its progress; so they fail no
// advance, but one that would end the run before its code has seen them (internal/apply/strict.go), or that
// comes after the end. An advance consumes entries, which makes them events of the history, adds
// records of its own, and executes their commands: timers, requests, children, waits for events.
// All of it, and the effects of a step that stand in the same commit, takes effect or nothing
// does.
//
// Invariants, after every operation:
//
//   - The history of a run (its ranges of the stream run/ID) is all that its code needs to
//     be run again; it is pinned from its first event until the run is forgotten, and
//     until then a purge of it is refused.
//   - Entries are numbered without a gap; read up to `read`, come up to `last`. Of the
//     entries that were read, only deferred updates still have rows (internal/apply/carry_updates.go).
//   - Each wait of a run has one row, whose end puts one entry into the inbox, in
//     the commit that made it: a response, an event, a child's end, the time.
//   - A run that has ended has no entries, timers, requests or waits. Entries of none are
//     those of a run that is to come, or are removed by a timer.
//   - A run has a row 'b' if and only if it needs a worker: its code is to be called, has
//     steps under way, or something has come for it.
//   - r.open is the number of its rows 't', 'q', 'v', 'c' and 'P' of a sequence number above 0,
//     r.updates that of its rows 'u', and r.answers the bytes of their answers.
//
// # Rows
//
// Integers are big-endian (BE8: 8 bytes) or uvarints; layouts stand beside the types.
// A text in a key is ended so that none is the beginning of another (attr.AppendOrdered).
//
//	key                                row
//	'd' type                           definition of a workflow: edri.v1.DefineWorkflow
//	'n' type                           with which version its new runs begin, see internal/apply/versions.go
//	'i' id                             BE8 number of the last run of an id
//	'h' id 0 BE8 number                run of the id before that
//	'r' BE8 number                     run
//	'f' BE8 number                     BE8 number of the last run of a chain, by that of the
//	                                   first; only while the chain runs and is of several
//	'm' BE8 number                     details of a run: attributes, memo, note, parent,
//	                                   scheduled
//	'o' BE8 number                     outcome of a run: result, error
//	'b' BE8 number                     run that needs a worker, see internal/rows/ready.go
//	'e' BE8 number, BE8 n              entry of the inbox
//	'S' BE8 number                     counts of a run's unread signals, see internal/unread/counts.go
//	'G' BE8 list, name, 0, BE8 order   a start whose signal is unread, see internal/unread/starts.go
//	's' BE8 number                     signals that went ahead of a run's end, see internal/apply/carry.go
//	't' BE8 number, BE8 seq            timer; seq 0: of the run itself
//	'F' BE8 number, BE8 seq            step that is retried or blocks its run, see internal/failures/failing.go
//	'q' BE8 number, BE8 seq            open request: BE8 position
//	'C' BE8 number, hash or BE8 seq    call: position of its first request, see internal/calls/calls.go
//	'p' BE8 position                   the same by its position: BE8 number, BE8 seq
//	'c' BE8 number, BE8 seq            child: BE8 number, BE8 close policy
//	'g' BE8 number, BE8 seq            work that a retry has kept: BE8 mode, BE8 value; see internal/apply/retry.go
//	'L' BE8 number, BE8 seq            a late wait: BE8 selector, BE8 position, BE8 pause; see internal/waits/retry.go
//	'J' BE8 number, BE8 selector       where the next wait begins: BE8 time, BE8 position
//	'N' BE8 number, 8 bytes            a spawn that a reset has cut off, see internal/apply/spawn.go
//	'a' BE8 number, BE8 seq            start of a child that waits for another's end, see internal/apply/child_after_repair.go
//	'u' BE8 number, update id          update and its answer
//	'U' BE8 number, update id          BE8 number of the continued run that has the answer, by
//	                                   that of the first of its chain; see internal/apply/carry_updates.go
//	'I' BE8 number                     BE8 number under which the rows 'U' of a repaired chain stand
//	'v', 'w', 'k', 'W', 'l', 'j'       waits for events, see internal/waits/awaited.go
//	'H' BE8 number                     earlier events that a run or its successor may read, see internal/waits/backlog.go
//	'x' field 0 value BE8 number       index, see internal/rows/index.go
//	'z' type 0 BE8 when, BE8 number    run of the type that has ended
//	'y' type                           BE8 number of these
//	'X' type 0 BE8 number              bulk repair, see internal/bulk/bulk.go
//	'D' BE8 number                     unfinished work of a run, see internal/failures/unfinished.go
//	'E' key of a run                   BE8 number of its last run that has compensated, see internal/failures/compensated.go
//	'Y' type                           forgotten failures: BE8 count, BE8 stamp; see internal/failures/forgotten.go
//	'Q', 'K', 'A', 'O', 'T', 'B', 'R', 'P'  queues and their permits, see internal/queuerows/rows.go
//
// # JSON
//
// Histories and inboxes are JSON, most of which the machine hands on as it came. It reads the
// parts that decide something (attributes, the match of a wait and the event's data, ids of
// updates, signals that a reset takes along) with its own reader, and refuses them in its own
// words: nodes that were built with different versions of Go must come to the same result.
//
// # Repairs
//
// A retry of a failed run is a reset whose event names the failures that count no more, with a plan
// by which the open work goes on. A node makes the plan from the histories (internal/repair/planner.go). Apply executes
// it for the run and its children at once, or refuses it if a child has changed since (internal/apply/retry.go).
// Before that, one check names the risks of each plan (internal/repair/risks.go). Apply also refuses a plan that has not
// seen a dismissal or a cancel (internal/apply/reset_decisions.go).
//
// The result that a person gives a step is an entry (internal/apply/steps.go), before which
// the worker's own result is refused (internal/apply/strict.go). Only workers that know rules 3 replay either, and
// get the run (rows.MarkRepaired). One that has the run already and does not know them loses it
// (lead_old_workers_repairs.go).
//
// The rows say whether a failure is unresolved (internal/failures/unresolved.go). The leader groups these failures in its
// memory (lead_unresolved.go), raises one alarm for each cause (lead_alarms_failures.go), and repairs them in
// bulk (lead_bulk.go).
//
// # Queues
//
// Apply decides which run or step gets a permit (internal/queues/grant.go), in the commit that asks for it or frees it.
// After every operation, no grant has exceeded a limit, each claim belongs to a run that is under way, and a
// waiter that may have a free permit has it or a timer is due.
//
// # The leader
//
// The leader's dispatcher keeps a run with one worker, which has its code in memory, and
// sends that the entries which come. Nothing of that is replicated, and nothing depends
// on it but that work is not done twice for nothing. Which worker that is follows from the
// slots that these have for steps, see lead_slots.go. Of the runs that wait for a worker, it keeps only
// the first in memory (lead_overflow.go).
//
// It also says in the log which version of a workflow new runs begin with, since only it sees
// the workers: lead_versions.go. For the same reason it says whether a run has hashed ids: lead_old_workers_rules.go.
//
// # Crashes
//
//	crash                                     then
//	of a worker in a step                     after 2 s the run is noted as lost, in its inbox,
//	                                          and given to another: the step is tried again
//	of a worker before its advance is sent    the same: its work is done again
//	of the leader, advance not in the log     the worker sends it again, to the next one
//	in the log, its answer lost               sent again: the nonce says that it is the same
//	two workers have a run                    the first advance wins; the other is told
//	                                          revision_conflict, and lets go
//	a leader begins                           it waits 2 s for workers to show their runs;
//	                                          other runs that were busy are noted as lost
//	a leader begins, not all workers are back it takes no version for withdrawn before one
//	                                          was away for 30 s while others were there
//	of the leader, its word on versions lost  the next one looks at its workers and says it
//	a step's result is on its way when a      whatever comes first in the log: the result is
//	person gives another one                  refused behind the person's, and dropped
//	a worker has a run that was moved to      its first advance names the version, and is
//	another version                           refused
//	a response, timer or event and a run's    whatever comes first in the log: it is an entry,
//	end at the same time                      or the run waits for it no more
package engine
