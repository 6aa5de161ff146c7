package api

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/duplex"
)

const (
	// peerStreamsLook is how often a node with peer streams looks for new members, and whether it still has clients.
	peerStreamsLook = time.Second
	// peerStreamPause is the wait before a broken peer stream is opened again.
	peerStreamPause = 100 * time.Millisecond
)

// peerStreams says whether this node needs its peer streams to the other members; see tunnels.PeerStream. A node without
// clients of tunnels has none.
type peerStreams struct {
	mu      sync.Mutex
	clients int
	running bool
}

// usePeerStreams keeps the peer streams open until release is called.
func (s *service) usePeerStreams() (release func()) {
	return s.peerStreams.use(func() { s.keepPeerStreams() })
}

// use counts a client until release is called. It starts keep in a goroutine, unless keep is running.
func (t *peerStreams) use(keep func()) (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.clients++
	if !t.running {
		t.running = true
		go keep() // until the node stops or has no clients
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.clients--
	}
}

// stopIfUnused reports whether the function keep of Use must return. unused is the previous look's result: the peer streams
// get that long to announce the last ends that have left.
func (t *peerStreams) stopIfUnused(unused *bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = !*unused || t.clients > 0
	*unused = t.clients == 0
	return !t.running
}

func (s *service) keepPeerStreams() {
	var running sync.WaitGroup
	defer running.Wait()
	all, cancel := context.WithCancel(s.cfg.Lifetime)
	defer cancel()
	open := map[string]context.CancelFunc{}
	for unused := false; all.Err() == nil && !s.peerStreams.stopIfUnused(&unused); {
		if status, err := s.cfg.Node.Status(); err == nil {
			former := open
			open = map[string]context.CancelFunc{}
			for _, m := range status.Members {
				if stop := former[m.ServerID]; stop != nil {
					open[m.ServerID] = stop
					delete(former, m.ServerID)
				} else if m.ServerID != s.cfg.Node.ServerID() {
					ctx, stop := context.WithCancel(all)
					open[m.ServerID] = stop
					running.Go(func() { s.keepPeerStream(ctx, m.ServerID) })
				}
			}
			for _, stop := range former {
				stop()
			}
		}
		_ = timing.Sleep(all, peerStreamsLook)
	}
}

func (s *service) keepPeerStream(ctx context.Context, serverID string) {
	client := connect.NewClient[packetsFrame, packetsFrame](
		abort.Client{Next: s.leader}, "http://"+serverID+memberHost+edriv1connect.TunnelsConnectProcedure, leaderOptions)
	for ctx.Err() == nil {
		err := s.runPeerStream(ctx, serverID, client)
		s.cfg.Logger.Debug("a peer stream of tunnels has ended", "member", serverID, "error", err)
		_ = timing.Sleep(ctx, peerStreamPause)
	}
}

// runPeerStream runs one stream, and returns why it has ended.
func (s *service) runPeerStream(ctx context.Context, serverID string, client *connect.Client[packetsFrame, packetsFrame]) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	stream := client.CallBidiStream(ctx)
	stream.RequestHeader().Set(proxiedHeader, s.cfg.Node.ServerID())
	stream.RequestHeader().Set(principalHeader, authLocal) // this node has checked the rights of its clients
	peer := s.cfg.Tunnels.PeerStreamTo(serverID)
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
		Wake: peer.Ready(), Accept: peer.Accept, Reuse: 2 * maxSpare,
	})
}
