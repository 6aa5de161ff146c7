package tunnelapi

import (
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	packetsFrame  = wire.Frame[edriv1.TunnelPackets]
	packetsStream = connect.BidiStream[packetsFrame, packetsFrame]
)

func registerConnect(t *rpc.Table) {
	rpc.TwoWayStream(t, rpcnames.TunnelsConnectProcedure, connectTunnels, auth.InHandler.Unaudited(auth.DailyWork)) // for each end that joins
}

func connectTunnels(ctx context.Context, s *backend.Service, stream *packetsStream) error {
	// No node passes a client's stream on. A node's own clients also come from a member, but name no node.
	if serverID := stream.RequestHeader().Get(backend.ProxiedHeader); serverID != "" && auth.IsFromMember(ctx) {
		session := s.Config.Tunnels.ConnectMember(s.Config.Node, serverID)
		defer session.Close()
		return serveSession(ctx, s, stream, session)
	}
	defer usePeerStreams(s)()
	c := auth.CallerOf(ctx)
	session := s.Config.Tunnels.Connect(s.Config.Node, func(r core.Right) error { return c.Needs(r) }, func() bool { return isRevoked(s, c) })
	session.RecordCallers(s.Config.Lifetime, c.Credential(), s.Config.Node)
	defer func() {
		session.Recheck()
		session.Close()
	}()
	var checked uint64 // the edition of the rights
	ctx, stop := auth.While(ctx, func() error {
		if _, edition := c.Rights.GrantsOf(c.Principal); edition != checked {
			checked = edition
			session.Recheck()
		}
		return nil
	})
	defer stop()
	// A node that is cut off learns nothing of its tunnels, so the client must move.
	return s.UntilCutOff(ctx, func(ctx context.Context) error { return serveSession(ctx, s, stream, session) })
}

func serveSession(ctx context.Context, s *backend.Service, stream *packetsStream, session *tunnels.Session) error {
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{
		InFlight: rpc.NewInFlight(1), Handle: session.Handle, Borrows: true, Flush: session.Flush, Pushed: session.Ready(),
	})
}

// isRevoked reports whether somebody has taken the caller's credential away. An expired token does not count.
func isRevoked(s *backend.Service, c auth.Caller) bool {
	switch {
	case c.Rights == nil || !c.Lost():
		return false
	case c.Token == "":
		return true
	case s.Config.Access == nil || !strings.HasPrefix(c.Token, access.TokenPrefix):
		return false
	}
	_, exists := s.Config.Access.Token(c.Token, time.Time{})
	return !exists
}
