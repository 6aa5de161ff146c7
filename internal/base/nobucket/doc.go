// Package nobucket makes and recognizes the error of a read whose bucket does not exist.
//
// A node answers not_found for a missing bucket and for a missing key. Only the error for the bucket has a stream.
// The errors of commits have none, because the results of apply never change.
package nobucket

import (
	"errors"
	"strings"

	"github.com/edri-io/edri/event"
)

// Error returns the error for a read of a bucket that does not exist.
func Error(bucket string) *event.Error {
	e := event.Errorf(event.CodeNotFound, "bucket %q does not exist", bucket)
	e.Stream = event.KeyStreamPrefix + bucket
	return e
}

// Is reports whether a read of keys has failed because the bucket does not exist. With the defaults of 0.7, the Go
// client gives that error the code invalid.
func Is(err error) bool {
	e, ok := errors.AsType[*event.Error](err)
	return ok && (e.Code == event.CodeNotFound || e.Code == event.CodeInvalid) && strings.HasPrefix(e.Stream, event.KeyStreamPrefix)
}
