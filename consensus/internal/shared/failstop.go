package shared

import (
	"errors"
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// failstop exits the process at the first fatal error. Continuing would be unsafe: after a failed write the page cache
// may differ from the disk, and after corruption no read can be trusted.
type failstop struct {
	fatal       func(code int, err error) // ends the process
	MarkDamaged func(error) error         // records corruption on disk before the process exits

	mu     sync.Mutex
	failed bool
}

// Fail exits the process because of a fatal error. The kind of error decides the exit code.
func (f *failstop) Fail(err error) { f.FailWith(ExitCode(err), err) }

func (f *failstop) FailWith(code int, err error) {
	f.mu.Lock()
	first := !f.failed
	f.failed = true
	f.mu.Unlock()
	if first && code == ExitCorruption {
		err = f.MarkDamaged(err)
	}
	if first {
		f.fatal(code, err)
	}
}

func (f *failstop) HasFailed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failed
}

// These are the exit codes of a running node. Package consensus publishes them.
const (
	ExitError       = 1
	ExitStorage     = 10
	ExitCorruption  = 11
	ExitUndecodable = 12
)

// ExitCode returns the exit code for an error that stops a running node. Unknown errors count as storage failures.
func ExitCode(err error) int {
	switch {
	case errors.Is(err, core.ErrPanic):
		return ExitError
	case errors.Is(err, core.ErrUndecodable):
		return ExitUndecodable
	case errors.Is(err, store.ErrCorrupt):
		return ExitCorruption
	case store.IsLimit(err):
		return ExitError
	}
	return ExitStorage
}
