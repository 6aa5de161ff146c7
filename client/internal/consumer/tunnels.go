package consumer

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/tunnelstream"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/managers"
)

const tunnelsAttach nodes.Unary[edriv1.AttachTunnel, edriv1.Tunnel] = rpcnames.TunnelsAttachProcedure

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
			Subscription: m.subscription, Position: uint64(d.Position), Token: d.token, Ticket: tunnelstream.NewTicket(), Member: m.consumer.Member,
		}
		var t *edriv1.Tunnel
		err := m.cluster.RepeatAt(ctx, m.cluster.Servers.TowardsLeader, nodes.Brief, func(ctx context.Context, n *nodes.Server) (err error) {
			t, err = tunnelsAttach.Call(ctx, n, request)
			return err
		})
		if err != nil {
			return nil, err
		}
		m.mu.Lock()
		d.taken = true
		m.mu.Unlock()
		life, _ = m.beginAttempt(life, d) // package managers ends the attempt when the tunnel's handler has returned
		return m.tunnels.Join(life, t, frames.Config{Handler: true, Ticket: request.Ticket, ReadOutput: m.tunnels.OutputReader(request)}), nil
	}
}

func (m *member) encodeTunnelEffects(e *managers.Effects) ([][]byte, error) {
	return runwire.EncodeEffects(new(completeEffects(*e)))
}
