// Package session keeps a worker's sessions with the leader, and the runs that it holds.
//
// It knows the cluster only as run.Cluster, so that the same code runs in a server and in a process of the user's own.
// Package machine executes a run's code, package attempt runs its steps, and package replay reads its history.
//
// # The loop
//
// A worker gives the code all inputs that have arrived for its run, and the code runs until it waits. The worker then
// records the inputs, and the operations that the code asked for, in one atomic commit. Such a commit is called an
// advance. Package internal/format/replayrules has the rules by which the code is called, and ask_leader.go
// explains how no signal is missed.
//
//	       entries (signals, timers, responses …)
//	leader ───────────────────────────▶ inputs ──▶ code, on coroutines
//	  ▲                                   ▲             │ asks for timers, requests …: records
//	  │      results of steps             │             │ asks for steps
//	  │      ┌────────────────────────────┘             │
//	  │   step functions ◀── once the advance before ───┤
//	  │                      them is committed          ▼
//	  └──────────────────────────────────────────── advance: inputs and records
//
// So a run of three steps costs five commits: its start, the id of its first step, and one for each result. A result
// carries the id of the next step, and the last result also ends the run. A run has one commit in progress at a time,
// and inputs are queued meanwhile.
//
// Only a step's result is recorded, with two exceptions. A step that runs at most once, or may have killed its
// worker, is also recorded before it begins. Heartbeat details are recorded from time to time during an attempt.
//
// A worker that gets a run which is not new runs the code from its beginning and feeds it the inputs of the
// history. The operations that the code asks for are compared with the recorded ones. If they differ, the run is
// paused, with both operations in the details, and nothing is committed.
//
// # The cost of a crash
//
//	worker or leader is lost              lost                    done twice
//	────────────────────────              ────                    ──────────
//	before a step begins                  nothing                 nothing
//	while a step runs                     the attempt             its effects outside¹
//	step is done, its advance not sent    the attempt             its effects outside¹
//	advance sent, not committed           nothing: sent again, or its effects outside¹ if
//	                                      the attempt             the worker is gone
//	advance committed, answer lost        nothing: the nonce      nothing
//	                                      shows the repeat
//	after that                            nothing                 nothing
//	a worker comes back after another     its attempts            their effects outside¹; of
//	has the run                                                   those inside one is committed
//
//	¹ to be deduplicated by EffectID. With one attempt a step is never done
//	twice: it fails with ErrorUnknown.
//
// If a worker crashes, only the step that caused the crash loses an attempt; package machine finds that step. An
// attempt that a graceful stop interrupts does not count.
//
// Heartbeat details (workflows.HeartbeatDetails) are recorded with the attempt's failure, or in the run's next commit after
// a graceful stop. During an attempt they are recorded 10 s after the heartbeat, or later if the attempt is long.
// Unrecorded details are lost with the worker.
//
// Older details never replace newer ones: the cluster detects resent commits, and commits from a worker that has
// lost the run. Details of a finished attempt are not sent.
//
// # Invariants
//
//  1. Nothing acts on uncommitted records. A step is started or canceled only when all earlier records
//     are committed. If there are no records, the step depends only on committed inputs.
//  2. While an advance is in progress, the code gets no inputs. So only that advance's inputs are
//     uncommitted. If it is refused, the machine is rebuilt from the history and gets changed
//     inputs. A result whose effects were refused becomes a failure. Entries that arrived meanwhile
//     go before a result that would have ended the run.
//
// # Goroutines
//
//	Work ── session.work, one for each version of the workflow with the most versions
//	          ├─ receive, one for each session
//	          ├─ heldRun.turn, for each run that has something to do: its machine's owner
//	          │     └─ coroutine.main, for the code: parked unless its owner waits for it
//	          └─ attempt.execute, for each step that waits for a slot or runs
//
// [Worker.Work] waits for all goroutines that it has started. There are two exceptions, and [Worker.Stats] counts
// both. A step that ignores the end of its context is abandoned after Config.Grace. Stuck workflow code is
// abandoned too, and ends when it next uses its context or returns.
//
// The worker's internal queues cannot grow without bound. The cluster limits the inputs that wait for a run. Each
// step has at most one result and one heartbeat. Config.CacheSize limits the runs.
//
// Lock order: heldRun.mu may be taken while session.mu or suspectGate.mu is held, never the other way
// around; attempt.mu is never held with another lock.
package session
