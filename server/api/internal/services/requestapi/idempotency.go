package requestapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// sendCall executes the request of a call. If no subscription would receive it now, an earlier request
// with its idempotency key may still have been answered.
func sendCall(ctx context.Context, s *backend.Service, hasKey bool, body []byte) (*edriv1.RequestSent, error) {
	r, refusal := s.ExecuteOp(ctx, ops.SendRequest, body)
	if !hasKey || event.CodeOf(refusal) != event.CodeNoResponder {
		return r.GetRequestSent(), refusal
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	first, err := router.SentBefore(v, auth.CallerOf(ctx).Submits().Principal, body)
	if err != nil {
		return nil, err
	}
	if first == 0 {
		return nil, refusal
	}
	return &edriv1.RequestSent{Position: uint64(first), Duplicate: true, Replayed: true}, nil
}
