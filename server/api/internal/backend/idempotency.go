package backend

import (
	"context"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/callkey"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/server/api/internal/apierror"
)

// Once lets a call with an idempotency key (package callkey) take effect once. The function execute must commit one
// operation, after the encoded guard that it gets. The guard is nil if the call has no key.
//
// If the key was used with the same digest, the result is true. With another digest, the error is id_conflict.
func Once(ctx context.Context, digest []byte, execute func(guard []byte) error) (repeated bool, _ error) {
	call, ok := connect.CallInfoForHandlerContext(ctx)
	if !ok || call.RequestHeader().Get(callkey.Header) == "" {
		return false, execute(nil)
	}
	key := call.RequestHeader().Get(callkey.Header)
	if err := event.CheckName("idempotency key", key); err != nil {
		return false, err
	}
	once, err := proto.Marshal(&edriv1.Once{Key: key, Digest: digest, Keep: int64(callkey.Life)})
	if err != nil {
		return false, apierror.Invalid(err)
	}
	if err = execute(wire.AppendOp(nil, ops.Once, once, nil)); err == nil {
		return false, nil
	}
	switch failed := event.AsError(err); {
	case len(failed.Violations) == 1:
		return false, failed.Violations[0].Err // the caller knows of one operation only
	case failed.Code == event.CodeExists:
		return true, nil
	}
	return false, err
}
