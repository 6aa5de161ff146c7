package rpcerr

import (
	"errors"
	"fmt"
	"io"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// ErrClosed is the value of client.ErrClosed.
var ErrClosed error = closedError{}

type closedError struct{}

func (closedError) Error() string { return "client is closed" }

// ClientIsClosed tells package workflows, which cannot import the client, that no later call can succeed.
func (closedError) ClientIsClosed() {}

// From converts a Connect error to an *event.Error. Any failure to receive a response becomes unavailable.
func From(err error) *event.Error {
	var own *event.Error
	if errors.As(err, &own) {
		return own
	}
	var rpc *connect.Error
	if !errors.As(err, &rpc) {
		return event.Errorf(event.CodeUnavailable, "%v", err)
	}
	if e, err := errorwire.Decode(wire.ErrorDetail(err)); err == nil && e.Code != "" {
		return e
	}
	if errors.Is(err, wire.ErrUnencodable) {
		return event.Errorf(event.CodeInvalid, "a text is not UTF-8: %s", rpc.Message())
	}
	if transport.Oversized(err) {
		return event.Errorf(event.CodeTooLarge, "the answer cannot be read: %s; ask for less", rpc.Message())
	}
	if !connect.IsWireError(err) {
		if refused := transport.RefusalOfTLS(err); refused != nil {
			return event.Errorf(event.CodeUnavailable, "%v", refused)
		}
		if rpc.Code() == connect.CodeUnimplemented { // another node may know the call
			return event.Errorf(event.CodeUnavailable, "%s; check the address, and upgrade the node if it runs an older version", rpc.Message())
		}
		return event.Errorf(event.CodeUnavailable, "%s", rpc.Message()) // omit the Connect error code
	}
	if rpc.Code() == connect.CodeUnimplemented {
		return event.Errorf(fromStatus(rpc.Code()), "the server does not know this call; upgrade it if it runs an older version: %s", rpc.Message())
	}
	return event.Errorf(fromStatus(rpc.Code()), "%s", rpc.Message())
}

// Answered reports whether the error is a node's own answer. A proxy may answer in the
// node's place, even after the node has executed the call. Such an answer does not count.
func Answered(err error) bool {
	var own *event.Error
	return errors.As(err, &own) || wire.ErrorDetail(err) != nil
}

// fromStatus maps a Connect code to an edri code. It is used for errors without edri's details, which come from the
// server's Connect library or from a proxy.
func fromStatus(code connect.Code) event.Code {
	switch code {
	case connect.CodeInvalidArgument, connect.CodeOutOfRange:
		return event.CodeInvalid
	case connect.CodeResourceExhausted:
		return event.CodeTooLarge
	case connect.CodeUnauthenticated:
		return event.CodeUnauthenticated
	case connect.CodePermissionDenied:
		return event.CodeDenied
	case connect.CodeUnimplemented, connect.CodeNotFound:
		// The server is not an edri node, or runs another version of edri.
		return event.CodeInternal
	default:
		return event.CodeUnavailable
	}
}

// Decode decodes the error in a result. If decoding fails, it returns an error with the code internal.
func Decode(b []byte) *event.Error {
	e, err := errorwire.Decode(b)
	if err != nil {
		return event.Errorf(event.CodeInternal, "decode the server's error: %v", err)
	}
	return e
}

// WithCause wraps both errors, so that errors.As finds e and errors.Is finds cause.
func WithCause(e *event.Error, cause error) error {
	if cause == nil {
		return e
	}
	return fmt.Errorf("%w: %w", e, cause)
}

// StreamEnd returns the error for a stream that should have stayed open.
func StreamEnd(err error) *event.Error {
	if errors.Is(err, io.EOF) {
		return event.Errorf(event.CodeUnavailable, "server closed the stream")
	}
	return From(err)
}
