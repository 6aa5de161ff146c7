package tunnelapi

import (
	"context"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerWrite(t *rpc.Table) {
	rpc.Unary(t, rpcnames.TunnelsWriteProcedure, writeTunnel, auth.ChangesInHandler.Unaudited(auth.DailyWork)) // append on its stream
}

func writeTunnel(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.WriteTunnelRequest]) (*edriv1.WriteTunnelResponse, error) {
	r, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	hash, err := hashTunnelKey(r.Key)
	if err != nil {
		return nil, err
	}
	frame := frames.Frame{Number: r.Frame.GetNumber(), Kind: schema.MessageKind(min(uint32(r.Frame.GetKind()), 255)), Data: r.Frame.GetData()}
	if err := frame.CheckInput(); err != nil {
		return nil, err
	}
	t, err := tunnelWithKey(s, hash)
	if event.CodeOf(err) == event.CodeNotFound {
		if err = s.Await(ctx, backend.Freshness{Linearizable: true}); err == nil {
			t, err = tunnelWithKey(s, hash)
		}
	}
	if err != nil {
		return nil, err
	}
	if t.Kept {
		w := frames.Write{Tunnel: t.ID, KeyHash: hash, Frames: []frames.Frame{frame}}
		_, err := s.Execute(ctx, wire.AppendOp(nil, ops.WriteTunnel, w.Encode(), nil))
		return &edriv1.WriteTunnelResponse{}, err
	}
	right := core.Right{Verb: core.Append, Object: core.Streams, Name: t.Stream, Of: "tunnel " + t.ID.String()}
	if err := auth.CallerOf(ctx).NeedsFresh(ctx, right); err != nil {
		return nil, err
	}
	ctx, stop := auth.WhileAllowed(ctx, right)
	defer stop()
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	elsewhere, err := s.Config.Tunnels.Write(ctx, s.Config.Node, t.ID, frame)
	if elsewhere != "" {
		err = writeTunnelAt(ctx, s, elsewhere, f)
	}
	return &edriv1.WriteTunnelResponse{}, s.WhyEnded(err)
}

// writeTunnelAt passes a write on to the node where the tunnel's handler has joined.
func writeTunnelAt(ctx context.Context, s *backend.Service, serverID string, f *wire.Frame[edriv1.WriteTunnelRequest]) error {
	if auth.IsFromMember(ctx) {
		return event.Errorf(event.CodeUnavailable, "the tunnel's handler has moved to another node; try again")
	}
	request := connect.NewRequest(f)
	s.PassedOn(ctx, request.Header())
	_, err := connect.NewClient[wire.Frame[edriv1.WriteTunnelRequest], edriv1.WriteTunnelResponse](
		s.Members, "http://"+serverID+backend.MemberDomain+rpcnames.TunnelsWriteProcedure, backend.LeaderOptions).CallUnary(ctx, request)
	if err != nil && wire.ErrorDetail(err) == nil && ctx.Err() == nil {
		return event.Errorf(event.CodeOutcomeUnknown, "the node of the tunnel's handler did not answer; send the frame again")
	}
	return s.LeaderError(ctx, err)
}
