package tunnelapi

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

const (
	// peerStreamsLook is how often a node with peer streams looks for new members, and whether it still has clients.
	peerStreamsLook = time.Second
	// peerStreamPause is the wait before a broken peer stream is opened again.
	peerStreamPause = 100 * time.Millisecond
)

// usePeerStreams keeps the peer streams open until release is called.
func usePeerStreams(s *backend.Service) (release func()) {
	return s.PeerStreams.Use(func() { keepPeerStreams(s) })
}

func keepPeerStreams(s *backend.Service) {
	var running sync.WaitGroup
	defer running.Wait()
	all, cancel := context.WithCancel(s.Config.Lifetime)
	defer cancel()
	open := map[string]context.CancelFunc{}
	for unused := false; all.Err() == nil && !s.PeerStreams.StopIfUnused(&unused); {
		if status, err := s.Config.Node.Status(); err == nil {
			former := open
			open = map[string]context.CancelFunc{}
			for _, m := range status.Members {
				if stop := former[m.ServerID]; stop != nil {
					open[m.ServerID] = stop
					delete(former, m.ServerID)
				} else if m.ServerID != s.Config.Node.ServerID() {
					ctx, stop := context.WithCancel(all)
					open[m.ServerID] = stop
					running.Go(func() { keepPeerStream(ctx, s, m.ServerID) })
				}
			}
			for _, stop := range former {
				stop()
			}
		}
		_ = timing.Sleep(all, peerStreamsLook)
	}
}

func keepPeerStream(ctx context.Context, s *backend.Service, serverID string) {
	client := connect.NewClient[packetsFrame, packetsFrame](
		abort.Client{Next: s.Members}, "http://"+serverID+backend.MemberDomain+rpcnames.TunnelsConnectProcedure, backend.LeaderOptions)
	for ctx.Err() == nil {
		err := runPeerStream(ctx, s, serverID, client)
		s.Config.Logger.Debug("a peer stream of tunnels has ended", "member", serverID, "error", err)
		_ = timing.Sleep(ctx, peerStreamPause)
	}
}

// runPeerStream runs one stream, and returns why it has ended.
func runPeerStream(ctx context.Context, s *backend.Service, serverID string, client *connect.Client[packetsFrame, packetsFrame]) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	stream := client.CallBidiStream(ctx)
	stream.RequestHeader().Set(backend.ProxiedHeader, s.Config.Node.ServerID())
	stream.RequestHeader().Set(auth.PrincipalHeader, auth.Local) // this node has checked the rights of its clients
	peer := s.Config.Tunnels.PeerStreamTo(serverID)
	defer peer.Close()
	opened := false
	return duplex.Run(ctx, end, stream, duplex.User{
		Take: func(dst []byte) ([]byte, bool) {
			if !opened {
				opened = true
				return dst, true // the first message is empty
			}
			return duplex.IfAny(peer.Take(dst))
		},
		Wake: peer.Ready(), Accept: peer.Accept, Reuse: 2 * rpc.MaxSpare,
	})
}
