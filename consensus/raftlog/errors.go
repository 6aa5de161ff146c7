package raftlog

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/store"
)

// These are the process exit codes that this package passes to Config.Fatal.
const (
	ExitStorage = 10 // a write or sync failed
	ExitCorrupt = 11 // stored data is corrupt
	ExitStall   = 13 // a write to a leader's log took too long
)

var (
	// ErrCorrupt is wrapped by every error about corruption. A Log neither serves nor repairs corrupt data.
	ErrCorrupt = fmt.Errorf("raft log: %w", store.ErrCorrupt)

	// ErrClosed is returned by every method after Close, and after a fatal error.
	ErrClosed = errors.New("raft log is closed")

	// ErrStalled means that a write to the leader's log took too long. Config.Fatal gets it with the exit code
	// ExitStall.
	ErrStalled = errors.New("raft log write is stalled")

	// ErrTooLarge means that a record is too large for the library raft-wal to read back. Nothing has been written.
	ErrTooLarge = errors.New("raft log record is too large")
)

// CorruptError names the file and the offset at which the Raft log is corrupt.
type CorruptError struct {
	File   string // path of the file
	Offset int64  // first byte that is known to be wrong, or where its frame begins
	Reason string
}

func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s: %s at offset %d: %s", ErrCorrupt, e.File, e.Offset, e.Reason)
}

// Unwrap makes errors.Is(err, ErrCorrupt) true.
func (e *CorruptError) Unwrap() error { return ErrCorrupt }

func corruptf(file string, offset int64, format string, args ...any) error {
	return &CorruptError{File: file, Offset: offset, Reason: fmt.Sprintf(format, args...)}
}

// ExitCode returns the process exit code for an error of this package.
func ExitCode(err error) int {
	switch {
	case errors.Is(err, ErrCorrupt):
		return ExitCorrupt
	case errors.Is(err, ErrStalled):
		return ExitStall
	default:
		return ExitStorage
	}
}
