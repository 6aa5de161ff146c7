package store

import (
	"errors"
	"syscall"

	berrors "go.etcd.io/bbolt/errors"
)

// IsLimit reports whether a file operation failed at a limit of the process. The disk is not at fault then.
func IsLimit(err error) bool { return limitAdvice(err) != "" }

// limitAdvice names the limit that has caused an error, or returns "".
func limitAdvice(err error) string {
	switch {
	case errors.Is(err, syscall.ENOMEM):
		return "the process lacks memory or address space; raise its limit with LimitAS or ulimit -v"
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		return "the process may open no more files; raise its limit with LimitNOFILE or ulimit -n"
	case errors.Is(err, berrors.ErrMaxSizeReached):
		return "the file has outgrown its address space; the next start maps twice as much"
	}
	return ""
}

// limitError is a file operation that failed at a limit. It matches ErrIO, since the caller must stop all the same.
type limitError struct{ cause error }

func (e limitError) Error() string   { return e.cause.Error() + ": " + limitAdvice(e.cause) }
func (e limitError) Unwrap() []error { return []error{ErrIO, e.cause} }
