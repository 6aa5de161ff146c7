package run

import (
	"time"

	"github.com/edri-io/edri/event"
)

// Message goes from the leader to a worker; one of the fields is set. An empty Message answers Reply.Alive.
type Message struct {
	Assign   *Assign
	Entries  *Entries
	Advanced *Advanced
	Query    *Query
	Drain    *Drain
	Revoke   *Revoke
	GiveBack *GiveBack
	// Now is the cluster's time when the leader sent the message, or zero if the message has no time.
	Now time.Time
}

// Assign gives the worker a run with its unconsumed inputs. It uses one of the worker's credits (see
// Worker.Credits). The worker holds the run until it is released, ends or is revoked.
type Assign struct {
	Run     Run
	Entries []Entry
	// Events are the beginning of the history, as far as the leader had it in memory. For a new
	// run, that is KindStarted. The worker reads the rest.
	Events []event.Recorded
}

// Entries brings new inputs, such as signals, for a run that the worker holds.
type Entries struct {
	Number  uint64
	Entries []Entry
	// All marks the answer to an Ask message. The worker now has all inputs that had arrived when it asked.
	All bool
}

// Advanced is the leader's answer to an Advance, which commits a run's progress. If Err is set, nothing was
// committed, unless Err is outcome_unknown. The errors mean:
//
//   - outcome_unknown, unavailable, not_leader, overloaded: the worker may send the same advance
//     with the same nonce again.
//   - revision_conflict, and Err.Stream is the run's history: another worker has the run.
//   - check_failed, and Err.Stream is the run's history: signals have arrived that the code has not
//     seen.
//   - any other code, and Err.Stream is the run's history: the advance itself is refused.
//   - any other error: the cluster has refused the step's effects.
type Advanced struct {
	Number  uint64
	Advance uint64
	Err     *event.Error
	// Revision is the last revision of the run's history, if Err is nil. It is 0 if the leader did not report it.
	Revision event.Revision
}

// Query asks the worker to answer a query about a run, even if the worker does not hold the run. It does
// not count against Worker.Credits.
type Query struct {
	ID    uint64 // identifies the query
	Run   Run    // the run that is asked
	Name  string // the name of the query handler
	Input []byte // the query's argument as JSON; may be empty
	// Entries are the run's unconsumed inputs, such as signals. The answer takes them into account.
	Entries []Entry
}

// Drain asks the worker to start no more steps of a run, not even steps that already wait to run. The
// worker commits the results of the running steps and then releases the run.
type Drain struct{ Number uint64 }

// Revoke takes a run from the worker, at once.
type Revoke struct {
	Number uint64
	Reason string
}

// GiveBack asks the worker to release runs whose steps all wait for room to run, because another worker has
// room. Only workers that have reported their Load are asked.
type GiveBack struct {
	Most      int
	Workflows []Workflow // the workflows that the other worker can run
}

// Reply goes from a worker to the leader; one of the fields is set.
type Reply struct {
	Advance *Advance
	Release *Release
	Answer  *Answer
	Ask     *Ask
	Credits int
	// Alive is a keep-alive message. A worker that is silent for 10 s counts as lost.
	Alive bool
	// Load reports how busy the worker is.
	Load *Load
}

// Release gives back a run that is idle, or that the worker will not continue. It does not allow the leader
// to assign another run; use Reply.Credits for that.
type Release struct{ Number uint64 }

// Ask asks the leader for all new inputs of a run, such as signals. The answer has Entries.All set. Workers ask
// only for runs whose Run.Rules is at least 2.
type Ask struct{ Number uint64 }

// Answer is the result of a query.
type Answer struct {
	ID     uint64
	Result []byte // the query handler's answer, as JSON
	Err    *Error
}

// AliveEvery is the interval between a worker's keep-alive messages; see Reply.Alive.
const AliveEvery = time.Second
