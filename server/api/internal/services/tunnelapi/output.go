package tunnelapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerOutput(t *rpc.Table) {
	rpc.Unary(t, rpcnames.TunnelOutputReadProcedure, rpc.Decoded(readTunnelOutput), auth.InHandler.Unaudited(auth.OnlyReads)) // consume on its subscription
}

func readTunnelOutput(ctx context.Context, s *backend.Service, r *edriv1.ReadTunnelOutputRequest) (*edriv1.ReadTunnelOutputResponse, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	list, err := tunnels.Output(v, event.Position(r.Id), r.Ticket, r.After, func(r core.Right) error { return auth.CallerOf(ctx).Needs(r) })
	if err != nil {
		return nil, err
	}
	response := new(edriv1.ReadTunnelOutputResponse)
	for _, f := range list {
		response.Frames = append(response.Frames, &edriv1.TunnelFrame{Number: f.Number, Kind: edriv1.TunnelFrame_Kind(f.Kind), Data: f.Data})
	}
	return response, nil
}
