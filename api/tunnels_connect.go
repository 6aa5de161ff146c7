package api

import (
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/router/tunnels"
)

type (
	packetsFrame  = wire.Frame[edriv1.TunnelPackets]
	packetsStream = connect.BidiStream[packetsFrame, packetsFrame]
)

func addTunnelsConnect(t *table) {
	twoWayStream(t, edriv1connect.TunnelsConnectProcedure, (*service).connectTunnels, inHandler.unaudited(dailyWork)) // for each end that joins
}

func (s *service) connectTunnels(ctx context.Context, stream *packetsStream) error {
	// No node passes a client's stream on. A node's own clients also come from a member, but name no node.
	if serverID := stream.RequestHeader().Get(proxiedHeader); serverID != "" && isFromMember(ctx) {
		session := s.cfg.Tunnels.ConnectMember(s.cfg.Node, serverID)
		defer session.Close()
		return s.serveSession(ctx, stream, session)
	}
	defer s.usePeerStreams()()
	c := callerOf(ctx)
	session := s.cfg.Tunnels.Connect(s.cfg.Node, func(r core.Right) error { return c.needs(r) }, func() bool { return s.isRevoked(c) })
	session.RecordCallers(s.cfg.Lifetime, c.credential(), s.cfg.Node)
	defer func() {
		session.Recheck()
		session.Close()
	}()
	var checked uint64 // the edition of the rights
	ctx, stop := while(ctx, func() error {
		if _, edition := c.rights.GrantsOf(c.principal); edition != checked {
			checked = edition
			session.Recheck()
		}
		return nil
	})
	defer stop()
	// A node that is cut off learns nothing of its tunnels, so the client must move.
	return s.untilCutOff(ctx, func(ctx context.Context) error { return s.serveSession(ctx, stream, session) })
}

func (s *service) serveSession(ctx context.Context, stream *packetsStream, session *tunnels.Session) error {
	return serveDuplex(ctx, s, stream, servedStream{
		inFlight: newInFlight(1), handle: session.Handle, borrows: true, flush: session.Flush, pushed: session.Ready(),
	})
}

// credential returns the id of the caller's token or key; empty: the cluster cannot revoke it.
func (c caller) credential() string {
	switch {
	case strings.HasPrefix(c.token, access.TokenPrefix):
		return access.TokenCredential(c.token)
	case c.token == "" && c.cert != nil:
		return access.KeyCredential(pki.KeyHash(c.cert))
	}
	return ""
}

// isRevoked reports whether somebody has taken the caller's credential away. An expired token does not count.
func (s *service) isRevoked(c caller) bool {
	switch {
	case c.rights == nil || !c.lost():
		return false
	case c.token == "":
		return true
	case s.cfg.Access == nil || !strings.HasPrefix(c.token, access.TokenPrefix):
		return false
	}
	_, exists := s.cfg.Access.Token(c.token, time.Time{})
	return !exists
}
