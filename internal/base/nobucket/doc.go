// Package nobucket makes and recognizes the error of a read whose bucket does not exist.
//
// A node answers not_found for a missing bucket and for a missing key. Only the error for the bucket has a stream.
// The errors of commits have none, because the results of apply never change.
package nobucket

import (
	"errors"
	"fmt"
	"strings"

	"github.com/edri-io/edri/event"
)

// Error returns the error for a read of a bucket that does not exist.
func Error(bucket string) *event.Error {
	e := event.Errorf(event.CodeNotFound, "bucket %q does not exist", bucket)
	e.Stream = event.KeyStreamPrefix + bucket
	return e
}

// ErrMissing is client.ErrNoBucket.
var ErrMissing = errors.New("the bucket does not exist; create it, or correct its name")

// Refusal returns the error that a Go program gets instead of Error. Its code is invalid, so
// that a test for not_found matches only a missing key.
func Refusal(bucket string) error {
	e := event.Errorf(event.CodeInvalid, "read bucket %q", bucket)
	e.Stream = event.KeyStreamPrefix + bucket
	return fmt.Errorf("%w: %w", e, ErrMissing)
}

// Is reports whether a read of keys has failed because the bucket does not exist.
func Is(err error) bool {
	e, ok := errors.AsType[*event.Error](err)
	return ok && (e.Code == event.CodeNotFound || e.Code == event.CodeInvalid) && strings.HasPrefix(e.Stream, event.KeyStreamPrefix)
}
