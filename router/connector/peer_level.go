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
// twice. If the call fails, the check passes, because a role or a proxy may keep the link from reading the status.
func (n *line) checkPeerLevel(ctx context.Context) error {
	if n.peerChecked.Load() {
		return nil
	}
	call := connect.NewClient[edriv1.StatusRequest, edriv1.StatusResponse](n.http, anyServer+rpcnames.ClusterStatusProcedure, callOptions)
	response, err := call.CallUnary(ctx, connect.NewRequest(&edriv1.StatusRequest{}))
	if err == nil && response.Msg.FeatureLevel < feature.Floor {
		return event.Errorf(event.CodeInvalid, "the other side has feature level %d, but a link needs %d: upgrade all its nodes to edri 0.7.0 or later",
			response.Msg.FeatureLevel, feature.Floor)
	}
	n.peerChecked.Store(err == nil || connect.CodeOf(err) == connect.CodePermissionDenied)
	return nil
}
