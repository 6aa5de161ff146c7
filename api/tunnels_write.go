package api

import (
	"context"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

func addTunnelsWrite(t *table) {
	unary(t, edriv1connect.TunnelsWriteProcedure, (*service).writeTunnel, changesInHandler.unaudited(dailyWork)) // append on its stream
}

func (s *service) writeTunnel(ctx context.Context, f *wire.Frame[edriv1.WriteTunnelRequest]) (*edriv1.WriteTunnelResponse, error) {
	r, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	hash, err := hashTunnelKey(r.Key)
	if err != nil {
		return nil, err
	}
	frame := frames.Frame{Number: r.Frame.GetNumber(), Kind: schema.MessageKind(min(uint32(r.Frame.GetKind()), 255)), Data: r.Frame.GetData()}
	if err := frame.CheckInput(); err != nil {
		return nil, err
	}
	t, err := s.tunnelWithKey(hash)
	if event.CodeOf(err) == event.CodeNotFound {
		if err = s.await(ctx, freshness{linearizable: true}); err == nil {
			t, err = s.tunnelWithKey(hash)
		}
	}
	if err != nil {
		return nil, err
	}
	if t.Kept {
		w := frames.Write{Tunnel: t.ID, KeyHash: hash, Frames: []frames.Frame{frame}}
		_, err := s.execute(ctx, wire.AppendOp(nil, ops.WriteTunnel, w.Encode(), nil))
		return &edriv1.WriteTunnelResponse{}, err
	}
	right := core.Right{Verb: core.Append, Object: core.Streams, Name: t.Stream, Of: "tunnel " + t.ID.String()}
	if err := callerOf(ctx).needsFresh(ctx, right); err != nil {
		return nil, err
	}
	ctx, stop := whileAllowed(ctx, right)
	defer stop()
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	elsewhere, err := s.cfg.Tunnels.Write(ctx, s.cfg.Node, t.ID, frame)
	if elsewhere != "" {
		err = s.writeTunnelAt(ctx, elsewhere, f)
	}
	return &edriv1.WriteTunnelResponse{}, s.whyEnded(err)
}

// writeTunnelAt passes a write on to the node where the tunnel's handler has joined.
func (s *service) writeTunnelAt(ctx context.Context, serverID string, f *wire.Frame[edriv1.WriteTunnelRequest]) error {
	if isFromMember(ctx) {
		return event.Errorf(event.CodeUnavailable, "the tunnel's handler has moved to another node; try again")
	}
	request := connect.NewRequest(f)
	s.passedOn(ctx, request.Header())
	_, err := connect.NewClient[wire.Frame[edriv1.WriteTunnelRequest], edriv1.WriteTunnelResponse](
		s.leader, "http://"+serverID+memberHost+edriv1connect.TunnelsWriteProcedure, leaderOptions).CallUnary(ctx, request)
	if err != nil && wire.ErrorDetail(err) == nil && ctx.Err() == nil {
		return event.Errorf(event.CodeOutcomeUnknown, "the node of the tunnel's handler did not answer; send the frame again")
	}
	return s.leaderError(ctx, err)
}
