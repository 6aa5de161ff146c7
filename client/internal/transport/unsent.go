package transport

import (
	"errors"
	"net"

	"github.com/edri-io/edri/api/edriv1/wire"
)

// unsentError wraps the error of a call that failed before it had a connection.
type unsentError struct{ error }

func (e *unsentError) Unwrap() error { return e.error }

// AsUnsent wraps an error, so that NeverSent is true for it.
func AsUnsent(err error) error { return &unsentError{err} }

// NeverSent reports whether the call failed before it was sent, because it could not be encoded or had no connection.
func NeverSent(err error) bool {
	var unsent *unsentError
	var dial *net.OpError
	return errors.Is(err, wire.ErrUnencodable) || errors.As(err, &unsent) || errors.As(err, &dial) && dial.Op == "dial" || RefusalOfTLS(err) != nil
}
