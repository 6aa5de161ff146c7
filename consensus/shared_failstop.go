package consensus

import (
	"errors"
	"sync"

	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// failstop exits the process at the first fatal error. Continuing would be unsafe: after a failed write the page cache
// may differ from the disk, and after corruption no read can be trusted.
type failstop struct {
	fatal       func(code int, err error) // ends the process
	markDamaged func(error) error         // records corruption on disk before the process exits

	mu     sync.Mutex
	failed bool
}

// fail exits the process because of a fatal error. The kind of error decides the exit code.
func (f *failstop) fail(err error) { f.failWith(exitCode(err), err) }

func (f *failstop) failWith(code int, err error) {
	f.mu.Lock()
	first := !f.failed
	f.failed = true
	f.mu.Unlock()
	if first && code == exitCorruption {
		err = f.markDamaged(err)
	}
	if first {
		f.fatal(code, err)
	}
}

func (f *failstop) hasFailed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failed
}

// These are the exit codes of a running node. Package consensus publishes them.
const (
	exitError       = 1
	exitStorage     = 10
	exitCorruption  = 11
	exitUndecodable = 12
)

// exitCode returns the exit code for an error that stops a running node. Unknown errors count as storage failures.
func exitCode(err error) int {
	switch {
	case errors.Is(err, core.ErrPanic):
		return exitError
	case errors.Is(err, core.ErrUndecodable):
		return exitUndecodable
	case errors.Is(err, store.ErrCorrupt):
		return exitCorruption
	case store.IsLimit(err):
		return exitError
	}
	return exitStorage
}

// ExitCode returns the exit code for an error that stops a running node. Unknown errors count as storage failures.
func ExitCode(err error) int { return exitCode(err) }

// StartExitCode returns the exit code for an error that keeps a node from starting.
func StartExitCode(err error) int {
	switch {
	case errors.Is(err, core.ErrUndecodable):
		return ExitUndecodable
	case errors.Is(err, store.ErrCorrupt):
		return ExitCorruption
	case errors.Is(err, ErrRemoved):
		return ExitRemoved
	case errors.Is(err, ErrClone):
		return ExitClone
	case errors.Is(err, raftlog.ErrStalled):
		return ExitStall
	case store.IsStorageFailure(err) && !store.IsLimit(err):
		return ExitStorage
	}
	return ExitError
}
