package api

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/tunnels"
)

func addTunnelsOutput(t *table) {
	unary(t, edriv1connect.TunnelOutputReadProcedure, decoded((*service).readTunnelOutput), inHandler.unaudited(onlyReads)) // consume on its subscription
}

func (s *service) readTunnelOutput(ctx context.Context, r *edriv1.ReadTunnelOutputRequest) (*edriv1.ReadTunnelOutputResponse, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	list, err := tunnels.Output(v, event.Position(r.Id), r.Ticket, r.After, func(r core.Right) error { return callerOf(ctx).needs(r) })
	if err != nil {
		return nil, err
	}
	response := new(edriv1.ReadTunnelOutputResponse)
	for _, f := range list {
		response.Frames = append(response.Frames, &edriv1.TunnelFrame{Number: f.Number, Kind: edriv1.TunnelFrame_Kind(f.Kind), Data: f.Data})
	}
	return response, nil
}
