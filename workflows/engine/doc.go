// Package engine stores workflow runs, and assigns them to the workers that have their code.
//
// This package has the public types, and everything that a node keeps only in memory: the leader's dispatcher,
// the counts of runs and the waiting callers (lead*.go). The replicated part is in the packages under internal,
// which cannot import this package. ARCHITECTURE.md has a map of them. The invariants of runs are in
// internal/apply/doc.go, and the table of rows is in internal/rows/doc.go. Apply reports its changes to this
// package through in-memory messages called notes (internal/note).
//
// # The machine
//
// Machine is the state machine that every node executes identically. It stores each run with its inbox, progress
// and waits. It never executes workflow code. A worker executes the code, and commits the run's progress in an
// operation called an advance:
//
//	start ──▶ busy ──────────────── advance: records, busy ◀─┐
//	           │  worker: runs code, steps                   │ signal, update, cancel,
//	           └──────▶ at rest ──────▶ an entry comes ──────┘ timer, response, event,
//	           │        (no worker)                            child's end, worker lost
//	           ▼
//	advance with an end │ terminate │ timeout ──▶ ended ──▶ forgotten, by retention
//
// Outside actions on a run, such as signals, never change its progress. They wait as entries in its inbox, which is the
// list of its pending inputs. So they make the worker's commit fail in only two cases. Either the commit would end the
// run before its code has seen the entries (internal/apply/strict.go), or the run has already ended.
//
// An advance consumes inbox entries, which turns them into events of the history. It also adds its own records
// and executes their commands: timers, requests, children and waits for events. All of this is atomic, together
// with any effects of a step in the same commit.
//
// # Repairs
//
// A retry of a failed run is implemented as a reset. The reset event lists the failures to discard, and a plan says how
// the unfinished work continues. A node builds the plan from the histories (internal/repair/planner.go), and then lists
// the plan's risks (internal/repair/risks.go).
//
// The state machine executes the plan for the run and its children atomically. It refuses the plan if a child has
// changed meanwhile (internal/apply/retry.go). It also refuses a plan that was made without knowing of a dismissal or a
// cancellation (internal/apply/reset_decisions.go).
//
// If a person gives a step a result, that result becomes an inbox entry (internal/apply/steps.go). From then on, the
// worker's own result is refused (internal/apply/strict.go).
//
// The rows say whether a failure is unresolved (internal/failures/unresolved.go). The leader groups these failures
// in memory (lead_unresolved.go), raises one alarm for each cause (lead_alarms_failures.go), and repairs them in
// bulk (lead_bulk.go).
//
// # The leader
//
// The leader's dispatcher assigns a run to one worker, which keeps the run in memory, and sends new inbox entries
// to that worker. Assignments are not replicated. They only avoid duplicate work, and correctness does not depend
// on them. The dispatcher chooses a worker by its free slots for steps (lead_slots.go). If many runs wait for a
// worker, it keeps only the front of the queue in memory (lead_overflow.go).
//
// Only the leader sees the workers. So it also commits the workflow version with which new runs start
// (lead_versions.go), and the replay rules of a run whose first worker has disappeared (lead_rules.go).
//
// # Crashes and races
//
//   - A worker crashes during a step. After 2 s the loss is recorded in the run's inbox. Another worker gets the
//     run and retries the step.
//   - A worker crashes before it sends its advance. Another worker repeats the work in the same way.
//   - The leader crashes before an advance is in the log. The worker sends the advance to the next leader.
//   - An advance is in the log, but the response is lost. The worker sends the advance again, and its nonce
//     identifies it as a duplicate.
//   - Two workers hold the same run. The first advance wins. The other worker gets revision_conflict and drops
//     the run.
//   - A new leader starts. It waits 2 s for workers to report their runs, and records the other busy runs as lost.
//   - Some workers have not reconnected to a new leader. A version counts as withdrawn only after it has had no
//     worker for 30 s while other versions had workers.
//   - The leader crashes before its choice of version is committed. The next leader chooses from its own workers.
//   - A person gives a step a result while the worker's result is in flight. The first result in the log wins. If
//     the worker's result is second, it is refused and dropped.
//   - A worker holds a run that was moved to another version. Its first advance names the old version, and is
//     refused.
//   - A response, timer or event arrives just as the run ends. If it is first in the log, it becomes an inbox
//     entry. Otherwise the run no longer waits for it.
//
// # Reasons
//
// The leader does not queue runs until a slot is free, because most runs must react to signals and timers, and cannot
// wait behind steps that take hours. It takes a run back only while none of its steps has begun. All steps of a run are
// on one worker.
//
// Runs beyond the front of a queue go by their numbers, not by the time at which they woke. Refusing starts would not
// bound the queue, because timers and signals wake runs too.
package engine
