package client

import (
	"github.com/edri-io/edri/event"
)

// call tracks one commit until it has a result.
//
// At first the pool owns the fields. Once the commit is in a send queue (a lane), that queue's mutex guards them. After
// the done channel is closed, they belong to the caller.
type call struct {
	ops  []byte // the encoded operations
	n    int    // how many operations
	each bool
	// unsearched is the first journal position that the caller has not searched for duplicates of the commit's
	// events. It is 0 if there was no search. See Producer.CommitSearched.
	unsearched event.Position

	// These fields hold the range of sequence numbers that the commit uses in its session. A Producer sets both fields
	// itself. Otherwise they are 0 until the commit is first sent.
	first, last uint64
	// These fields count how often the commit was sent (sends), and how many of these attempts certainly had no effect
	// (void). An attempt had no effect if there was no connection, or if the node said so.
	sends, void int
	// This field records how often the commit had been sent when a node last answered it. If the commit has been sent
	// more often by now, the latest attempt is still unanswered.
	heard int
	// settled is true once the caller has a result or an error.
	settled bool
	// finished is true once the cluster has answered, or can no longer answer, so the client need not resend the
	// call. The call stays in the queue until all earlier calls are finished too.
	finished bool
	// abandoned is true if the caller no longer waits. It got outcome_unknown if the commit may have been executed.
	abandoned bool

	lane *lane // guarded by pool.mu
	done chan struct{}
	// result and err are set before the done channel is closed.
	result Result
	err    error
}

func newCall(ops []byte, n int) *call {
	return &call{ops: ops, n: n, done: make(chan struct{})}
}

// mayBeExecuted reports whether a node may have executed the call, or may still execute it.
func (c *call) mayBeExecuted() bool { return c.sends > c.void }

func (c *call) settle(result Result, err error) {
	if c.settled {
		return
	}
	c.settled, c.result, c.err = true, result, err
	close(c.done)
}

// finish gives the caller its result, and marks the call for removal from the queue of commits.
func (c *call) finish(result Result, err error) {
	c.settle(result, err)
	c.finished = true
}

// outcomeUnknown is the error of a commit that was sent and whose result is lost.
func outcomeUnknown(why string, cause error) error {
	return withCause(event.Errorf(event.CodeOutcomeUnknown, "%s", why), cause)
}
