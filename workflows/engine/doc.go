// Package engine keeps the runs of workflows, and gives them to the workers that have
// their code.
//
// This package has the public types, and all that a node keeps only in memory: the leader's dispatcher, the
// counts of runs and the waiting callers (lead*.go). The replicated part lies in the packages under
// internal, which cannot import this package. ARCHITECTURE.md has their map. The invariants of runs are in
// internal/apply/doc.go, and the table of rows is in internal/rows/doc.go.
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
