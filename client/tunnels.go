package client

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	tunnelsGet   nodes.Unary[edriv1.GetTunnelRequest, edriv1.Tunnel]                = rpcnames.TunnelsGetProcedure
	tunnelsList  nodes.Unary[edriv1.ListTunnelsRequest, edriv1.ListTunnelsResponse] = rpcnames.TunnelsListProcedure
	tunnelsClose nodes.Unary[edriv1.CloseTunnel, edriv1.CloseTunnelResponse]        = rpcnames.TunnelsCloseProcedure
)

// TunnelInfo describes a tunnel for operators.
type TunnelInfo struct {
	// ID is the position of the event that opened the tunnel. Type and Stream are that event's type and stream.
	ID           event.Position
	Type, Stream string
	Kept         bool
	// State is waiting (for a handler), attached or ended.
	State string
	// Subscription, Member and Attempt describe the last handler. Reason says why the last failed attempt failed. The
	// strings are empty if the caller has no right to the subscription.
	Subscription, Member, Reason string
	Attempt                      int
	// Ended is zero while the tunnel is open.
	Opened, Ended time.Time
	// If the tunnel stores its messages, these fields count the data from the caller (In) and from the handler (Out).
	// The field Read is the number of the last input message that the handler has processed.
	In, Out TunnelDirection
	Read    uint64
	// Err is the *Problem or *event.Error with which the tunnel has ended, or nil.
	Err error
}

// TunnelDirection counts the data that one end of a tunnel has written, if the tunnel stores its messages. Closing
// the direction counts as one frame.
type TunnelDirection struct {
	Frames, Bytes uint64
	Closed        bool
}

// Tunnels yields the open tunnels whose opening events the client may read, the oldest first. If the flag (ended) is
// true, it also yields the tunnels that have ended in the last hour. The sequence ends after the first error.
func (c *Client) Tunnels(ctx context.Context, ended bool) iter.Seq2[TunnelInfo, error] {
	return c.TunnelsAfter(ctx, 0, ended)
}

// TunnelsAfter is like Tunnels, but starts after the given tunnel ID. Use it to resume a listing.
func (c *Client) TunnelsAfter(ctx context.Context, after event.Position, ended bool) iter.Seq2[TunnelInfo, error] {
	return func(yield func(TunnelInfo, error) bool) {
		for request := (&edriv1.ListTunnelsRequest{After: uint64(after), Ended: ended}); ; {
			page, err := nodes.Invoke(ctx, c.cluster.Ask, tunnelsList, request)
			if err != nil {
				yield(TunnelInfo{}, err)
				return
			}
			for _, t := range page.Tunnels {
				if !yield(newTunnelInfo(t), nil) {
					return
				}
			}
			request.After = page.Next
			if page.Next == 0 {
				return
			}
		}
	}
}

// TunnelInfo describes a tunnel, until an hour after its end.
func (c *Client) TunnelInfo(ctx context.Context, id event.Position) (info TunnelInfo, err error) {
	t, err := nodes.Invoke(ctx, c.cluster.Ask, tunnelsGet, &edriv1.GetTunnelRequest{Id: uint64(id)})
	if err != nil {
		return TunnelInfo{}, err
	}
	return newTunnelInfo(t), nil
}

// CloseTunnel ends a tunnel. Both ends get an error with the code "broken" and the given reason. A tunnel that has
// ended stays as it is.
func (c *Client) CloseTunnel(ctx context.Context, id event.Position, reason string) error {
	_, err := nodes.Invoke(ctx, c.cluster.Repeat, tunnelsClose, &edriv1.CloseTunnel{Tunnel: uint64(id), Reason: reason})
	return err
}

func newTunnelInfo(t *edriv1.Tunnel) TunnelInfo {
	info := TunnelInfo{
		ID: event.Position(t.Id), Type: t.Type, Stream: t.Stream, Kept: t.Kept, State: t.State,
		Subscription: t.Subscription, Member: t.Member, Reason: t.Reason, Attempt: int(t.Attempt),
		Opened: time.Unix(0, t.Opened).UTC(), Read: t.Mark.GetRead(),
		In:  TunnelDirection{t.In.GetFrames(), t.In.GetBytes(), t.In.GetClosed()},
		Out: TunnelDirection{t.Out.GetFrames(), t.Out.GetBytes(), t.Out.GetClosed()},
	}
	if t.Ended != 0 {
		info.Ended = time.Unix(0, t.Ended).UTC()
	}
	switch {
	case t.Error != nil:
		info.Err = &event.Error{Code: event.Code(t.Error.Code), Message: t.Error.Message}
	case t.Problem != "":
		info.Err = tunnelProblem(t.Problem)
	}
	return info
}
