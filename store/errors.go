package store

import (
	"errors"
	"fmt"
	"syscall"
)

// Errors that a caller branches on. Test with errors.Is.
var (
	// ErrCorrupt: bytes in a file differ from those written. The node must stop (exit
	// code 11); nothing of the file may be served, cut or replicated.
	ErrCorrupt = errors.New("data is corrupt")

	// ErrIO: a write, sync or rename failed. The page cache may differ from the disk
	// from here on, so the node must stop (exit code 10) and not try again.
	ErrIO = errors.New("storage failed")

	// ErrLocked: another process holds the directory or file.
	ErrLocked = errors.New("locked by another process")

	// ErrFormat: the file was written by a version that this one does not know.
	ErrFormat = errors.New("unknown format version")

	// ErrClosed: the database was closed.
	ErrClosed = errors.New("database is closed")
)

// IsStorageFailure reports whether an error is a storage failure: ErrIO, or a system
// error for a disk that is full, broken or read-only, whichever library met it.
func IsStorageFailure(err error) bool {
	for _, failure := range []error{ErrIO, syscall.ENOSPC, syscall.EDQUOT, syscall.EIO, syscall.EROFS} {
		if errors.Is(err, failure) {
			return true
		}
	}
	return false
}

// CorruptError says where damage was met. It matches ErrCorrupt.
type CorruptError struct {
	Path   string // the file
	Table  string // empty: not in a table
	Key    []byte // nil: not in a row
	Detail string // the disagreement
}

// Error names file, table and key.
func (e *CorruptError) Error() string {
	where := e.Path
	if e.Table != "" {
		where += fmt.Sprintf(" table %q", e.Table)
	}
	if e.Key != nil {
		where += fmt.Sprintf(" key %q", e.Key)
	}
	return fmt.Sprintf("%s: %v: %s", where, ErrCorrupt, e.Detail)
}

// Is makes errors.Is(err, ErrCorrupt) true.
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }

// ioError wraps the failure of a file operation so that it matches both ErrIO
// and its cause. A nil cause stays nil.
func ioError(verb, path string, cause error) error {
	if cause == nil {
		return nil
	}
	if errors.Is(cause, ErrIO) || errors.Is(cause, ErrCorrupt) {
		return fmt.Errorf("%s %s: %w", verb, path, cause)
	}
	if IsLimit(cause) {
		return fmt.Errorf("%s %s: %w", verb, path, limitError{cause})
	}
	return fmt.Errorf("%s %s: %w: %w", verb, path, ErrIO, cause)
}
