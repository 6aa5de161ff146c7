package backend

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"log/slog"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/store"
)

// Failures turns any error into one that may leave the node.
type Failures struct {
	logger *slog.Logger
	// corrupt is told of damage that a read met.
	corrupt func(error)
}

// Public returns the error as one of edri's own. Of any other error the caller gets
// only a reference, by which the operator finds the rest in the log.
func (f *Failures) Public(ctx context.Context, err error) *event.Error {
	var own *event.Error
	switch {
	case errors.As(err, &own) && own.Code != event.CodeInternal:
		auth.CallerOf(ctx).Refused(own)
		return own
	case errors.Is(err, store.ErrCorrupt):
		f.corrupt(err)
	case errors.Is(err, context.DeadlineExceeded):
		return event.Errorf(event.CodeDeadlineExceeded, "the request timed out")
	case errors.Is(err, context.Canceled), ctx.Err() != nil:
		return event.Errorf(event.CodeUnavailable, "the request was cancelled")
	}
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	reference := hex.EncodeToString(b[:])
	f.logger.Error("request failed", "reference", reference, "error", err)
	return event.Errorf(event.CodeInternal, "internal error, reference %s in the node's log", reference)
}

// RPC returns the error as connect sends it by a protocol, with an edri.v1.Error as detail.
func (f *Failures) RPC(ctx context.Context, protocol string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*connect.Error](err); ok {
		return err // connect's own, such as a stream that the caller broke off
	}
	return apierror.RPC(apierror.ForProtocol(protocol, f.Public(ctx, err)))
}
