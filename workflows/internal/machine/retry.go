package machine

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/run"
)

// Retry is a retry policy. The zero Retry retries for ever, after 1 s, 2 s, 4 s … up to 100 s, with
// jitter.
type Retry struct {
	// Initial is the wait after the first attempt; default 1 s.
	Initial time.Duration
	// Factor multiplies the wait after each attempt; default 2, at least 1.
	Factor float64
	// Max is the longest wait; default 100 times Initial. No wait is longer than 100 years.
	Max time.Duration
	// Jitter is the fraction by which a wait may be randomly longer or shorter, 0 to 1; default 0.2.
	// NoJitter turns jitter off.
	Jitter float64
	// Attempts is the maximum number of attempts; 0: unlimited. With 1 a step runs at most once,
	// see Step.
	Attempts int
	// NonRetryable lists error types that are not retried. Final errors need not be listed.
	// The name of a Go type includes its package, as in "main.Declined".
	NonRetryable []string
	// Exhausted says what happens when the step has no attempt left.
	Exhausted Exhausted
}

// NoJitter, as Retry.Jitter, turns jitter off.
const NoJitter = -1

// Exhausted says what happens to a run when a step has no attempt left.
type Exhausted uint8

const (
	// Fail returns the error to the workflow's code: the default.
	Fail Exhausted = iota
	// Pause blocks the run until a person retries it. The workflow's code does not see the error.
	Pause
)

// again returns the backoff after a failed attempt, and whether the policy allows a retry. The random
// callback must return a number in [0, 1).
func (r *Retry) again(attempt int, err *run.Error, random func() float64) (time.Duration, bool) {
	if err.Final || slices.Contains(r.NonRetryable, err.Type) || r.Attempts > 0 && attempt >= r.Attempts {
		return 0, false
	}
	initial := float64(cmp.Or(max(0, r.Initial), time.Second))
	longest := cmp.Or(max(0, float64(r.Max)), 100*initial)
	wait := initial * math.Pow(max(1, cmp.Or(r.Factor, 2)), float64(attempt-1))
	wait = min(wait, longest)
	if jitter := min(1, cmp.Or(r.Jitter, 0.2)); jitter > 0 {
		wait *= 1 + jitter*(2*random()-1)
	}
	wait = min(wait, float64(run.MaxTimer))
	// Round to milliseconds, which are precise enough and easier to read in a history.
	return max(time.Millisecond, time.Duration(wait).Round(time.Millisecond)), true
}

// FailsAfter returns the number of attempts after which the workflow's code gets an error of this type. It
// returns 0 if the code never gets the error.
func FailsAfter(r *Retry, errorType string) int {
	switch {
	case slices.Contains(r.NonRetryable, errorType):
		return 1
	case r.Exhausted == Pause:
		return 0
	}
	return r.Attempts
}
