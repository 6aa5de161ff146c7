package machine

import (
	"runtime"
	"slices"

	"github.com/edri-io/edri/workflows/internal/goroutines"
)

// A panic pauses the run until the code is fixed. But Go first calls the deferred functions, which may run a step,
// for example to release a lock. The fixed code would not fit a history with that step.
//
// Go does not tell whether a panic will be recovered. So the worker makes dry runs, in which the deferred functions do
// not wait for their operations. In the first, each operation succeeds with a zero value. In the second, each fails. If
// neither recovers, the run is paused, and the deferred operations are not executed. Otherwise the worker replays the
// run, and executes them.

// panicTrial says how the next call of the code treats the operations of a panic's deferred functions.
type panicTrial uint8

const (
	deferredSucceed panicTrial = iota
	deferredFail
	deferredExecute // a dry run has shown that the code may recover
)

// maxSkippedWaits ends the dry run of a deferred function that retries for ever.
const maxSkippedWaits = 1000

// unwinding is the state of the dry run of a panic's deferred functions.
type unwinding struct {
	watched  bool // a dry run may begin
	trial    panicTrial
	site     []uintptr // the stack of the panic; nil if no dry run has begun
	skipped  int       // number of waits that the dry run has skipped
	uncaught bool      // the panic has ended its coroutine
	spent    bool      // the dry run has not paused the run, so a replay is needed

	// The parts of the machine that it uses.
	calls   *callLog
	co      *coroutines
	outcome *outcome
	replay  *replay
}

// skipsWait reports whether the calling coroutine is in a dry run, and so must not wait for the operation.
func (u *unwinding) skipsWait(o *Op) bool {
	if !u.watched || u.skipped >= maxSkippedWaits || u.replay.expects() {
		return false
	}
	site := panicSite()
	if site == nil || u.calls.hasBegunBefore(o) {
		return false
	}
	if u.site == nil {
		u.site = site
	}
	u.skipped++
	return true
}

// skippedError returns the error of an operation that the dry run has not waited for.
func (u *unwinding) skippedError() error {
	if u.trial == deferredSucceed {
		return nil
	}
	return notExecuted()
}

// notePanic is called on a coroutine that a panic ends. Another panic than the first may result from the dry run.
func (u *unwinding) notePanic() { u.uncaught = slices.Equal(u.site, panicSite()) }

// endUnwinding stops the code after a dry run that does not pause the run, and chooses the next trial.
func (u *unwinding) endUnwinding() {
	waitsInPanic := func(co *coroutine) bool { return co.unwinds && !co.done }
	switch {
	case u.co.stuck || u.site == nil || u.trial == deferredFail && u.uncaught:
		return
	case u.trial == deferredSucceed && (u.outcome.halt != nil || u.skipped >= maxSkippedWaits || slices.ContainsFunc(u.co.list, waitsInPanic)):
		u.trial = deferredFail // the zero values may have caused another panic, an endless loop or a wait
	default:
		u.trial = deferredExecute
	}
	u.spent = true
	u.outcome.fail(&Fault{})
}

var goPanic = goroutines.Function{Name: "runtime.gopanic"}

// panicSite returns the stack of the panic whose deferred functions the caller is running, or nil.
func panicSite() []uintptr {
	const maxDepth, siteDepth = 48, 16
	var space [maxDepth + siteDepth]uintptr
	n := runtime.Callers(0, space[:])
	for i, pc := range space[:min(n, maxDepth)] {
		if goPanic.Has(pc) {
			return append([]uintptr(nil), space[i+1:min(n, i+siteDepth)]...)
		}
	}
	return nil
}
