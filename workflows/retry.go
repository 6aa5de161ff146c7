package workflows

import "github.com/edri-io/edri/workflows/internal/machine"

// Retry is a retry policy. The zero Retry retries for ever, after 1 s, 2 s, 4 s … up to 100 s, with
// jitter.
type Retry = machine.Retry

// NoJitter, as Retry.Jitter, turns jitter off.
const NoJitter = machine.NoJitter

// Exhausted says what happens to a run when a step has no attempt left.
type Exhausted = machine.Exhausted

const (
	// Fail returns the error to the workflow's code: the default.
	Fail = machine.Fail
	// Pause blocks the run until a person retries it. The workflow's code does not see the error.
	Pause = machine.Pause
)
