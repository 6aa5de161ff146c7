package connector

import (
	"context"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// checkPeerLevel refuses a cluster that is too old for a link. Such a cluster may do the work of a repeated request
// twice. If the link may not read the other cluster's status, the check passes.
func (n *line) checkPeerLevel(ctx context.Context) error {
	if n.peerChecked.Load() {
		return nil
	}
	call := connect.NewClient[edriv1.StatusRequest, edriv1.StatusResponse](n.http, anyServer+rpcnames.ClusterStatusProcedure, callOptions)
	response, err := call.CallUnary(ctx, connect.NewRequest(&edriv1.StatusRequest{}))
	switch {
	case connect.CodeOf(err) == connect.CodePermissionDenied:
	case err != nil:
		return fromCall(err)
	case response.Msg.FeatureLevel < feature.Floor:
		return event.Errorf(event.CodeInvalid, "the other side has feature level %d, but a link needs %d: upgrade all its nodes to edri 0.7.0 or later",
			response.Msg.FeatureLevel, feature.Floor)
	}
	n.peerChecked.Store(true)
	return nil
}
