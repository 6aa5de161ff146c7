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
	// trunksLook is how often a node with trunks looks for new members, and whether it still has clients.
	trunksLook = time.Second
	// trunkPause is the wait before a broken trunk is opened again.
	trunkPause = 100 * time.Millisecond
)

// trunks says whether this node needs its trunks to the other members; see tunnels.Trunk. A node without
// clients of tunnels has none.
type trunks struct {
	mu      sync.Mutex
	clients int
	running bool
}

// useTrunks keeps the trunks open until release is called.
func (s *service) useTrunks() (release func()) {
	t := &s.trunks
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.clients++; !t.running {
		t.running = true
		go s.keepTrunks() // until the node stops or has no clients
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.clients--
	}
}

// stopIfUnused reports whether keepTrunks is to end. unused is the previous look's result: the trunks
// get that long to announce the last ends that have left.
func (t *trunks) stopIfUnused(unused *bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = !*unused || t.clients > 0
	*unused = t.clients == 0
	return !t.running
}

func (s *service) keepTrunks() {
	var running sync.WaitGroup
	defer running.Wait()
	all, cancel := context.WithCancel(s.cfg.Lifetime)
	defer cancel()
	open := map[string]context.CancelFunc{}
	for unused := false; all.Err() == nil && !s.trunks.stopIfUnused(&unused); {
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
					running.Go(func() { s.keepTrunk(ctx, m.ServerID) })
				}
			}
			for _, stop := range former {
				stop()
			}
		}
		_ = timing.Sleep(all, trunksLook)
	}
}

func (s *service) keepTrunk(ctx context.Context, serverID string) {
	client := connect.NewClient[packetsFrame, packetsFrame](
		abort.Client{Next: s.leader}, "http://"+serverID+memberHost+edriv1connect.TunnelsConnectProcedure, leaderOptions)
	for ctx.Err() == nil {
		err := s.runTrunk(ctx, client)
		s.cfg.Logger.Debug("a trunk of tunnels has ended", "member", serverID, "error", err)
		_ = timing.Sleep(ctx, trunkPause)
	}
}

// runTrunk runs one stream, and returns why it has ended.
func (s *service) runTrunk(ctx context.Context, client *connect.Client[packetsFrame, packetsFrame]) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	stream := client.CallBidiStream(ctx)
	stream.RequestHeader().Set(proxiedHeader, s.cfg.Node.ServerID())
	stream.RequestHeader().Set(principalHeader, Local) // this node has checked the rights of its clients
	trunk := s.cfg.Tunnels.Trunk()
	defer trunk.Close()
	opened := false
	return duplex.Run(ctx, end, stream, duplex.User{
		Take: func(dst []byte) ([]byte, bool) {
			if !opened {
				opened = true
				return dst, true // the first message is empty
			}
			return duplex.IfAny(trunk.Take(dst))
		},
		Wake: trunk.Ready(), Accept: trunk.Accept, Reuse: 2 * maxSpare,
	})
}
