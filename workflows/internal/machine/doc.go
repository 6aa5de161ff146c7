// Package machine executes the code of one run, without clock or network, and builds the commits of its progress.
//
// The functions that take a [Context] implement package workflows, whose comments say what they do. A [Machine] holds
// the state behind that Context, and compares the code with its history in a replay. A [Driver] gives a machine new
// inputs, and turns its records into commits.
//
// # Where the code is
//
// Most files have one kind of operation each, such as child.go or signal.go. These prefixes group the others:
//
//	driver      queues of inputs, and the next commit
//	step        the states of a step: queues, limits, retries and lost workers
//	ending      what a run does after its function has returned
//	replay      comparing code with a history: its operations, their inputs, and the signals that it takes
//	deploy      unfinished calls that new code has changed
//	callids     the hashes behind effect ids
//	unfinished  reports of work that a run leaves undone
//	foreign     workflows in other languages, behind a socket; see package server/host
//
// code_call.go calls the code with its inputs, and arrival_order.go keeps timers in order with the other inputs.
// values.go finds values that new code cannot decode. Package internal/format/replayrules has the rules by which the
// code is called.
//
// Files whose names end in _stored serve only the runs that an earlier release has begun; see rules_stored.go.
//
// # Invariants
//
//  1. A machine is a pure function of its inputs: neither randomness nor map order
//     affects the code or its records. The cluster's time, which the leader sends, is an input too.
//     It is recorded if the code has read it.
//  2. At most one coroutine of a run runs at a time, and its owner waits for it.
//  3. An advance has the effects of one step at most, and an effect has the same id on each attempt.
//     callids.go has the rules of these ids.
//  4. If the code panics, is stuck, or ends on a signal that it could not decode, its inputs are
//     committed. The records that it made from them are not.
package machine
