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
// # After a crash
//
// A step runs at least once. If its worker is lost before its result is committed, the step runs again on another
// worker, with the same [EffectID]. Pass that id to other systems, so that they can ignore the repeat. The step's
// [Effects] are committed together with its result, and so take effect only once.
//
// A step with one attempt is never done twice. If its worker is lost, it fails with [ErrorUnknown].
//
// A long step can save its progress with [Heartbeat], and continue from [HeartbeatDetails] in its next attempt.
//
// An attempt that a graceful stop interrupts does not count. [Runner.Run] waits for the goroutines that it has
// started. It abandons only a step that ignores the end of its context, and workflow code that is stuck.
package workflows
