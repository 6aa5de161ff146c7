package requestapi

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// ask has a member of a subscription answer a request that is not recorded. This node leads.
// The caller's rights were checked. ctx must end when the node stops.
func ask(ctx context.Context, s *backend.Service, f *sendFrame) (*outcomeFrame, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	encoded, err := proto.Marshal(request.GetEvent())
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if err := s.Config.Types.CheckUnrecorded(encoded); err != nil {
		return nil, err
	}
	response, err := backend.Patiently(ctx, func() (router.Response, error) {
		return s.Config.Router.Ask(ctx, auth.CallerOf(ctx).Submits().Principal, f.Bytes)
	})
	if err != nil {
		return nil, err
	}
	outcome := wire.RequestOutcome{State: uint64(edriv1.RequestOutcome_EXPIRED), Deadline: response.Deadline}
	if response.Event == nil {
		return &outcomeFrame{Bytes: outcome.Encode()}, ctx.Err()
	}
	outcome.State = uint64(edriv1.RequestOutcome_ANSWERED)
	outcome.Responses = [][]byte{wire.AppendRecorded(nil, 0, 0, "", s.Config.Node.Now(), response.Event, nil)}
	return &outcomeFrame{Bytes: outcome.Encode()}, nil
}
