package run

// Continuation is the error that a workflow's function returns to continue as a new run.
type Continuation struct {
	Input   any
	Version uint32
}

func (c *Continuation) Error() string { return "continues as a new run" }

// TimeoutError is the cause of a context that has timed out. Its value is the name of the timeout.
type TimeoutError string

func (e TimeoutError) Error() string { return "timeout: " + string(e) }

// RefusedResult is the error of a step that may have had effects, and whose result cannot be sent. It pauses the run,
// since the workflow's code would not compensate a step that has failed. The next attempt has the same effect id.
type RefusedResult struct{ Err error }

func (r RefusedResult) Error() string { return r.Err.Error() }
