package client

import (
	"context"
	"crypto/rand"
	"math"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

type packetsFrame = wire.Frame[edriv1.TunnelPackets]

const (
	tunnelsConnect twoWay[packetsFrame, packetsFrame]        = edriv1connect.TunnelsConnectProcedure
	tunnelsAttach  unary[edriv1.AttachTunnel, edriv1.Tunnel] = edriv1connect.TunnelsAttachProcedure

	tunnelOutputRead unary[edriv1.ReadTunnelOutputRequest, edriv1.ReadTunnelOutputResponse] = edriv1connect.TunnelOutputReadProcedure
)

// lineLinger is how long the stream that all tunnels share stays open after the last tunnel has ended.
const lineLinger = 10 * time.Second

// tunnelLine carries all tunnels of a client over one stream. Its goroutine runs while there are tunnels.
type tunnelLine struct {
	mu      sync.Mutex
	line    *frames.Line // nil until the first tunnel
	running bool
}

func newTicket() []byte {
	ticket := make([]byte, frames.TicketBytes)
	_, _ = rand.Read(ticket) // never fails
	return ticket
}

// joinTunnel returns the local endpoint of a tunnel. Call it after the cluster has committed that this caller or
// handler is attached. The endpoint stops when ctx ends.
func (c *Client) joinTunnel(ctx context.Context, t *edriv1.Tunnel, cfg frames.Config) *frames.End {
	written := t.In
	if cfg.Handler {
		written = t.Out
		cfg.Mark = frames.Mark{Read: t.Mark.GetRead(), Frames: t.Mark.GetFrames(), Bytes: t.Mark.GetBytes()}
	}
	cfg.Written = frames.Direction{Frames: written.GetFrames(), Bytes: written.GetBytes(), Cost: written.GetCost(), Closed: written.GetClosed()}
	cfg.Tunnel, cfg.Kept, cfg.Lost, cfg.Commit = event.Position(t.Id), t.Kept, t.Lost, c.commitTunnel
	l := &c.tunnels
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.line == nil {
		l.line = frames.NewLine()
	}
	end := l.line.Attach(ctx, cfg)
	if !l.running {
		if l.running = c.launch(c.runTunnels); !l.running {
			end.Stop(errTunnelsClosed())
		}
	}
	return end
}

func errTunnelsClosed() error {
	return withCause(event.Errorf(event.CodeUnavailable, "left the tunnel"), ErrClosed)
}

// commitTunnel commits a write to a tunnel, together with any effects of the handler. It implements
// frames.Config.Commit.
func (c *Client) commitTunnel(ctx context.Context, write []byte, effects frames.Effects) error {
	list := []Op{{encoded: wire.AppendOp(nil, ops.WriteTunnel, write, nil)}}
	if effects != nil {
		encoded, err := effects()
		if err != nil {
			return err
		}
		for _, op := range encoded {
			list = append(list, Op{encoded: op})
		}
	}
	_, err := c.Commit(ctx, list...)
	return err
}

// runTunnels keeps the shared stream open while the client has tunnels, and reconnects after each failure.
func (c *Client) runTunnels() {
	c.learnMembers()
	pause := c.newBackoff(maxWriteWait)
	var tried tries
	ctx := inBulk(c.ctx)
	for {
		progress, f := c.serveTunnels(ctx)
		if wasSilent(f.err) {
			ctx = c.ctx // the network may be too slow for large frames
		}
		if progress {
			pause.succeeded()
			tried = tries{}
		}
		if c.stopTunnels(nil) {
			return
		}
		c.cfg.Logger.Debug("stream of tunnels ended", "error", f.err)
		tried.failed(c.ctx, f)
		var err error = tried.explain(f.err)
		if retryable(f.err.Code) && pause.pause(c.ctx, f.err) {
			continue
		}
		if c.ctx.Err() != nil {
			err = errTunnelsClosed()
		}
		c.stopTunnels(err)
		return
	}
}

// stopTunnels stops all tunnels if err is not nil. It reports whether no tunnels remain, so that runTunnels must
// return.
func (c *Client) stopTunnels(err error) bool {
	l := &c.tunnels
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.line.Stop(err)
	}
	l.running = l.line.Len() > 0
	return !l.running
}

// serveTunnels carries all tunnels over one stream until the stream ends, and returns the reason. The stream's node
// need not be the leader.
func (c *Client) serveTunnels(ctx context.Context) (progress bool, f failure) {
	began, line, n := time.Now(), c.tunnels.line, c.servers.any()
	if err := c.vet(c.ctx, n); err != nil {
		return false, failure{n, err, false}
	}
	line.Reset()
	ctx, abort := context.WithCancelCause(ctx)
	linger := newAlarm(func() {
		if line.Len() == 0 {
			abort(nil)
		}
	})
	defer linger.stop()
	heard := false
	f = streamFailure(n, duplex.Run(ctx, abort, tunnelsConnect.open(ctx, n), duplex.User{
		Take: func(dst []byte) ([]byte, bool) { return duplex.IfAny(line.Take(dst)) },
		Wake: line.Wake(),
		Idle: func() bool {
			linger.rang()
			if line.Len() == 0 {
				linger.stop()
				linger.set(lineLinger)
			}
			return false
		},
		Accept: func(message []byte) error { heard = true; return line.Accept(message) },
		Reuse:  math.MaxInt,
		Watch:  silenceWatch{n, c.silenceAfter, func() bool { return false }, nil}.watch,
	}))
	if line.Len() > 0 {
		c.lost(n, f.err, f.answered)
	}
	return heard || time.Since(began) > longEnough, f
}

// attacher returns the function that attaches a handler to a tunnel. Pass the delivery of the event that opened the
// tunnel.
func (m *member) attacher(d *delivery) func(ctx, life context.Context) (*frames.End, error) {
	return func(ctx, life context.Context) (*frames.End, error) {
		// When the cluster attaches the handler, it ends the delivery, which cancels ctx. That must not abort the
		// attach request itself, so keep only the deadline of ctx.
		deadline, _ := ctx.Deadline()
		ctx, cancel := context.WithDeadline(m.base, deadline)
		defer cancel()
		request := &edriv1.AttachTunnel{
			Subscription: m.subscription, Position: uint64(d.Position), Token: d.token, Ticket: newTicket(), Member: m.consumer.Member,
		}
		var t *edriv1.Tunnel
		err := m.client.repeatAt(ctx, m.client.servers.towardsLeader, brief, func(ctx context.Context, n *server) (err error) {
			t, err = tunnelsAttach.call(ctx, n, request)
			return err
		})
		if err != nil {
			return nil, err
		}
		m.mu.Lock()
		d.taken = true
		m.mu.Unlock()
		return m.client.joinTunnel(life, t, frames.Config{Handler: true, Ticket: request.Ticket, ReadOutput: m.client.outputReader(request)}), nil
	}
}

// outputReader returns the frames.Config.ReadOutput of a handler's attachment.
func (c *Client) outputReader(a *edriv1.AttachTunnel) func(context.Context, uint64) ([]frames.Frame, error) {
	return func(ctx context.Context, after uint64) (list []frames.Frame, _ error) {
		page, err := invoke(ctx, c.ask, tunnelOutputRead, &edriv1.ReadTunnelOutputRequest{Id: a.Position, Ticket: a.Ticket, After: after})
		if err != nil {
			return nil, err
		}
		for _, f := range page.Frames {
			list = append(list, frames.Frame{Number: f.Number, Kind: schema.MessageKind(f.Kind), Data: f.Data})
		}
		return list, nil
	}
}
