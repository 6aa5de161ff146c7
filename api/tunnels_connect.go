package api

import (
	"context"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
)

type packetsFrame = wire.Frame[edriv1.TunnelPackets]

func init() {
	twoWayStreamAtLeader(edriv1connect.TunnelsConnectProcedure, (*service).connectTunnels, inHandler) // for each end that joins
}

func (s *service) connectTunnels(ctx context.Context, stream *connect.BidiStream[packetsFrame, packetsFrame]) error {
	c := callerOf(ctx)
	session, err := s.cfg.Tunnels.Connect(func(r core.Right) error { return c.needs(r) })
	if err != nil {
		return err
	}
	defer session.Close(false)
	return serveDuplex(ctx, s, stream, duplex{
		inFlight: newInFlight(1), handle: session.Handle, borrows: true, flush: session.Flush, pushed: session.Ready(),
	})
}
