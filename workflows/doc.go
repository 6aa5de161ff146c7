// Package workflows runs workflows: Go functions of many steps that survive any crash of their
// worker, the leader or all nodes. docs/go/workflows.md is the guide to it.
//
// # Write a workflow, and run it
//
// A [Step] is a Go function that does something; a [Function] calls steps, and waits:
//
//	var greet = workflows.NewStep("greet", func(ctx context.Context, name string) (string, error) {
//		return "hello, " + name, nil // tried again until it returns no error
//	})
//
//	var Hello = workflows.Define("hello", 1, func(ctx workflows.Context, name string) (string, error) {
//		if err := workflows.Sleep(ctx, 24*time.Hour); err != nil {
//			return "", err
//		}
//		return greet.Do(ctx, name)
//	})
//
// A program that has a [Runner] is a worker. You can run any number of workers:
//
//	c, err := client.New(client.Config{Servers: []string{"http://127.0.0.1:7420"}})
//	runner, err := workflows.NewRunner(workflows.Config{}, Hello)
//	err = runner.Run(ctx, c) // until ctx ends
//
// A run is one execution of the function. Any program can start runs and get their results, even
// before the first worker connects:
//
//	run, err := Hello.Start(ctx, c, "all", workflows.StartOptions{ID: "hello-1"})
//	text, err := run.Result(ctx) // a string
//
// [NewSignal], [NewQuery] and [NewUpdate] are declared once, for the workflow's code and for the
// senders:
//
//	var Approve = workflows.NewSignal[bool]("approve")
//
//	approved, err := Approve.Receive(ctx)        // in the function
//	err = Approve.Send(ctx, c, run.ID(), true) // outside
//
// If names are known only at run time, use StartRun and related methods of package client, or the
// command edri workflow. Package workflowstest has a cluster in memory for tests, where a day
// passes at once. examples/hello is the complete program above; examples/orders is a larger one.
//
// # Operations in a workflow
//
//   - wait: [Sleep], [After], [WithTimeout], [Await]
//   - do work: [Step]; [Request], by a worker in any language; [Function.StartChild]
//   - get input from outside: [SignalOf], [QueryOf], [UpdateOf], [NextEvent]
//   - several things at once: [Future], [All], [First], [FirstN], [Go]
//   - undo, continue as new, set search attributes: [Compensate], [ContinueAsNew], [DrainUpdates],
//     [Upsert]
//   - get values that stay the same in a replay: [Now], [Random], [NewID], [Version]
//
// The function does all of this through its [Context]. The rest of its code must be deterministic:
// after a crash, it runs again from the beginning with the recorded results. Time, randomness,
// files and networks belong in steps. If this replay differs from the history, the run is paused
// and nothing is lost. [Check] tests code against recorded histories before you deploy it.
//
// Operations that fail return an [*Error], whose Type says why: [ErrorTimeout], [ErrorCanceled] and
// so on, or the type that the code gave by [NewError]. [Retry] says how a step is retried.
//
// # Values
//
// Values are encoded by encoding/json, and a type's own MarshalJSON or MarshalText is trusted. If a value would
// lose data, the sender refuses it. A run with older rules logs a warning on the default logger instead, and
// refuses the value only if its reader could not decode it at all. These values lose data:
//
//   - An unexported field that is set: export it, or tag it json:"-". The struct of an event or a
//     key may have unexported fields beside exported ones.
//   - A field that is hidden by a field of the same name, or by an embedded time.Time: name the field.
//   - A field beside an embedded type whose UnmarshalJSON the struct inherits: name the embedded field.
//   - A value that changes because only its pointer has MarshalJSON: use the pointer.
//   - A string that is not UTF-8: use a []byte.
//   - In a step's values or a caller's input, an interface with methods, such as error, or an
//     integer beyond 2^53 in an any: declare a concrete type.
//
// In a value of type any, other numbers are decoded as float64, and a struct as a map.
//
// A time.Time keeps its instant and its offset, but not its time zone. Call its method In before date arithmetic.
// The sender logs a warning about a zone with daylight saving time, and never refuses the value.
//
// If the details of a heartbeat are refused, [Heartbeat] returns an error. If the details of a step's error are
// refused, the worker adds the reason to the error's message. Inside a workflow's code, [NewError] only logs a warning.
//
// The remaining sections describe the implementation. The package knows the cluster only as
// [Cluster], so that the same code runs in a server and in a process of the user's own.
//
// # Where the code is
//
// Files with these prefixes implement the worker. Most other files have one part of the API each.
//
//	host        the worker's session with the leader, and its set of runs
//	live        one run in a worker: its inputs and its commits
//	machine     the state of a run's code, without clock or network
//	replay      comparing code with a history
//	deploy      unfinished calls that new code has changed
//	callids     the hashes behind effect ids
//	unfinished  reports of work that a run leaves undone
//	task        one attempt of a step
//	foreign     workflows in other languages
//
// Files whose names end in _stored serve only the runs that an earlier release has begun; see rules_stored.go.
//
// These parts cannot be packages, so the folder has over 40 files. They use released types such as [Error], [Record]
// and [Run], while [Context], [Future] and [Runner] call them: the imports would form a cycle. Recorded stack traces
// also name their functions.
//
// The folder internal has the parts that need no such type: clustertime, errortext, goroutines, jsonvalue, stepoutput
// and unfinished.
//
// # The loop
//
// A worker gives the code all inputs that have arrived for its run, and the code runs until it waits. The worker then
// records the inputs, and the operations that the code asked for, in one atomic commit. Such a commit is called an
// advance. Package internal/format/replayrules has the rules by which the code is called, and live_ask_leader.go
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
// replay_inputs.go compares the inputs of the operations, and replay_undecoded.go finds values that new code cannot
// decode. replay_signals.go compares how many signals the code takes. deploy_questions.go finds changed unfinished
// calls. machine_arrival_order.go keeps timers in order with the other inputs.
//
// The code may also be in another language, behind a socket: see foreign.go and package server/host.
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
// If a worker crashes, only the step that caused the crash loses an attempt; task_crash_suspects.go finds that step. An
// attempt that a graceful stop interrupts does not count.
//
// Heartbeat details ([HeartbeatDetails]) are recorded with the attempt's failure, or in the run's next commit after
// a graceful stop. During an attempt they are recorded 10 s after the heartbeat, or later if the attempt is long.
// Unrecorded details are lost with the worker.
//
// Older details never replace newer ones: the cluster detects resent commits, and commits from a worker that has
// lost the run. Details of a finished attempt are not sent.
//
// # Invariants
//
//  1. A machine (machine.go) is a pure function of its inputs: neither randomness nor map order
//     affects the code or its records. The cluster's time, which the leader sends, is an input too.
//     It is recorded if the code has read it.
//  2. At most one coroutine of a run runs at a time, and its owner waits for it.
//  3. Nothing acts on uncommitted records. A step is started or canceled only when all earlier records
//     are committed. If there are no records, the step depends only on committed inputs.
//  4. While an advance is in progress, the code gets no inputs. So only that advance's inputs are
//     uncommitted. If it is refused, the machine is rebuilt from the history and gets changed
//     inputs. A result whose effects were refused becomes a failure. Entries that arrived meanwhile
//     go before a result that would have ended the run.
//  5. An advance has the effects of one step at most, and an effect has the same id on each attempt.
//     callids.go has the rules of these ids.
//  6. If the code panics, is stuck, or ends on a signal that it could not decode, its inputs are
//     committed. The records that it made from them are not.
//
// # Goroutines
//
//	Run ── host.work, one for each version of the workflow with the most versions
//	         ├─ receive, one for each session
//	         ├─ live.turn, for each run that has something to do: its machine's owner
//	         │     └─ coroutine.main, for the code: parked unless its owner waits for it
//	         └─ task.run, for each step that waits for a slot or runs
//
// [Runner.Run] waits for all goroutines that it has started. There are two exceptions, and [Runner.Stats] counts
// both. A step that ignores the end of its context is abandoned after Config.Grace. Stuck workflow code is
// abandoned too, and ends when it next uses its context or returns.
//
// The worker's internal queues cannot grow without bound. The cluster limits the inputs that wait for a run. Each
// step has at most one result and one heartbeat. Config.CacheSize limits the runs.
//
// Lock order: live.mu may be taken while host.mu or suspectGate.mu is held, never the other way
// around; task.mu is never held with another lock.
package workflows
