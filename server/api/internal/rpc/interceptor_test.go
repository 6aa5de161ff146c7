package rpc

import (
	"context"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/server/api/internal/backend"
)

func TestAStreamWhoseCallerHangsUpCountsAsCanceled(t *testing.T) {
	ctx, hangUp := context.WithCancel(t.Context())
	err := new(backend.Failures).RPC(ctx, connect.ProtocolGRPC, context.Canceled)
	if got := outcomeLabel(ctx, err); got != "unavailable" {
		t.Errorf("a stream that the node ends counts as %s", got)
	}
	hangUp()
	if got := outcomeLabel(ctx, err); got != "canceled" {
		t.Errorf("a stream that the caller ends counts as %s", got)
	}
}
