package tunnelstream

import (
	"context"
	"crypto/rand"
	"math"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

type packetsFrame = wire.Frame[edriv1.TunnelPackets]

const (
	tunnelsConnect nodes.TwoWay[packetsFrame, packetsFrame] = rpcnames.TunnelsConnectProcedure

	tunnelOutputRead nodes.Unary[edriv1.ReadTunnelOutputRequest, edriv1.ReadTunnelOutputResponse] = rpcnames.TunnelOutputReadProcedure
)

// lineLinger is how long the stream that all tunnels share stays open after the last tunnel has ended.
const lineLinger = 10 * time.Second

// Stream carries all tunnels of a client over one stream. Its goroutine runs while there are tunnels.
type Stream struct {
	Cluster *nodes.Cluster
	// Commit stores the messages of a tunnel that keeps them, together with the effects.
	Commit func(ctx context.Context, write []byte, effects frames.Effects) error

	mu      sync.Mutex
	line    *frames.Line // nil until the first tunnel
	running bool
}

// NewTicket returns a random secret, with which one end joins its tunnel.
func NewTicket() []byte {
	ticket := make([]byte, frames.TicketBytes)
	_, _ = rand.Read(ticket) // never fails
	return ticket
}

// Join returns the local endpoint of a tunnel. Call it after the cluster has committed that this caller or
// handler is attached. The endpoint stops when ctx ends.
func (l *Stream) Join(ctx context.Context, t *edriv1.Tunnel, cfg frames.Config) *frames.End {
	written := t.In
	if cfg.Handler {
		written = t.Out
		cfg.Mark = frames.Mark{Read: t.Mark.GetRead(), Frames: t.Mark.GetFrames(), Bytes: t.Mark.GetBytes()}
	}
	cfg.Written = frames.Direction{Frames: written.GetFrames(), Bytes: written.GetBytes(), Cost: written.GetCost(), Closed: written.GetClosed()}
	cfg.Tunnel, cfg.Kept, cfg.Lost, cfg.Commit = event.Position(t.Id), t.Kept, t.Lost, l.Commit
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.line == nil {
		l.line = frames.NewLine()
	}
	end := l.line.Attach(ctx, cfg)
	if !l.running {
		if l.running = l.Cluster.Launch(l.run); !l.running {
			end.Stop(errTunnelsClosed())
		}
	}
	return end
}

func errTunnelsClosed() error {
	return rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "left the tunnel"), rpcerr.ErrClosed)
}

// run keeps the shared stream open while the client has tunnels, and reconnects after each failure.
func (l *Stream) run() {
	l.Cluster.LearnMembers()
	pause := l.Cluster.NewBackoff(nodes.MaxWriteWait)
	var tried nodes.Tries
	ctx := transport.InBulk(l.Cluster.Life)
	for {
		progress, f := l.serve(ctx)
		if transport.WasSilent(f.Err) {
			ctx = l.Cluster.Life // the network may be too slow for large frames
		}
		if progress {
			pause.Succeeded()
			tried = nodes.Tries{}
		}
		if l.stop(nil) {
			return
		}
		l.Cluster.Logger.Debug("stream of tunnels ended", "error", f.Err)
		tried.Failed(l.Cluster.Life, f)
		var err error = tried.Explain(f.Err)
		if rpcerr.Retryable(f.Err.Code) && pause.Pause(l.Cluster.Life, f.Err) {
			continue
		}
		if l.Cluster.Life.Err() != nil {
			err = errTunnelsClosed()
		}
		l.stop(err)
		return
	}
}

// stop stops all tunnels if err is not nil. It reports whether no tunnels remain, so that run must
// return.
func (l *Stream) stop(err error) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.line.Stop(err)
	}
	l.running = l.line.Len() > 0
	return !l.running
}

// serve carries all tunnels over one stream until the stream ends, and returns the reason. The stream's node
// need not be the leader.
func (l *Stream) serve(ctx context.Context) (progress bool, f nodes.Failure) {
	began, line, n := time.Now(), l.line, l.Cluster.Servers.Any()
	if err := l.Cluster.Verify(l.Cluster.Life, n); err != nil {
		return false, nodes.Failure{Server: n, Err: err, Answered: false}
	}
	line.Reset()
	ctx, abort := context.WithCancelCause(ctx)
	linger := sending.NewAlarm(func() {
		if line.Len() == 0 {
			abort(nil)
		}
	})
	defer linger.Stop()
	heard := false
	f = nodes.StreamFailure(n, duplex.Run(ctx, abort, tunnelsConnect.Open(ctx, n), duplex.User{
		Take: func(dst []byte) ([]byte, bool) { return duplex.IfAny(line.Take(dst)) },
		Wake: line.Wake(),
		Idle: func() bool {
			linger.Rang()
			if line.Len() == 0 {
				linger.Stop()
				linger.Set(lineLinger)
			}
			return false
		},
		Accept: func(message []byte) error { heard = true; return line.Accept(message) },
		Reuse:  math.MaxInt,
		Watch:  nodes.SilenceWatch{Server: n, Interval: l.Cluster.SilenceAfter, Owes: func() bool { return false }, Patience: nil}.Watch,
	}))
	if line.Len() > 0 {
		l.Cluster.Failed(n, f.Err, f.Answered)
	}
	return heard || time.Since(began) > nodes.LongEnough, f
}

// OutputReader returns the frames.Config.ReadOutput of a handler's attachment.
func (l *Stream) OutputReader(a *edriv1.AttachTunnel) func(context.Context, uint64) ([]frames.Frame, error) {
	return func(ctx context.Context, after uint64) (list []frames.Frame, _ error) {
		page, err := nodes.Invoke(ctx, l.Cluster.Ask, tunnelOutputRead, &edriv1.ReadTunnelOutputRequest{Id: a.Position, Ticket: a.Ticket, After: after})
		if err != nil {
			return nil, err
		}
		for _, f := range page.Frames {
			list = append(list, frames.Frame{Number: f.Number, Kind: schema.MessageKind(f.Kind), Data: f.Data})
		}
		return list, nil
	}
}
