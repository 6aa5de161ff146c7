package tunnelapi

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

const (
	minTunnelKey, maxTunnelKey = 16, 256
	maxTunnelsListed           = 1000
)

func registerTunnels(t *rpc.Table) {
	rpc.Unary(t, rpcnames.TunnelsOpenProcedure, openTunnel, auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.TunnelsAttachProcedure, rpc.Decoded(attachTunnel), auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.TunnelsCloseProcedure, rpc.Decoded(closeTunnel), auth.ByCommit.Audited("edri.control.closed"))
	rpc.Unary(t, rpcnames.TunnelsGetProcedure, rpc.Decoded(getTunnel), auth.InHandler.Unaudited(auth.OnlyReads)) // read on its stream
	rpc.Unary(t, rpcnames.TunnelsListProcedure, rpc.Decoded(listTunnels), auth.Filtered.Unaudited(auth.OnlyReads))
}

func hashTunnelKey(key string) ([]byte, error) {
	if len(key) < minTunnelKey || len(key) > maxTunnelKey {
		return nil, event.Errorf(event.CodeInvalid, "the key has %d bytes: it must have %d to %d, and be hard to guess", len(key), minTunnelKey, maxTunnelKey)
	}
	hash := sha256.Sum256([]byte(key))
	return hash[:], nil
}

func openTunnel(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.OpenTunnelRequest]) (*edriv1.Tunnel, error) {
	r, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	op := &edriv1.OpenTunnel{Ticket: r.Ticket, Stream: r.Stream, Event: r.Event, Kept: r.Kept, Timeout: r.Timeout, Type: r.Type, Repeatable: r.Repeatable}
	if op.KeyHash, err = hashTunnelKey(r.Key); err != nil {
		return nil, err
	}
	if len(op.Ticket) == 0 {
		op.Ticket = []byte(rand.Text()[:frames.TicketBytes])
	}
	setTunnelKind(op.Event)
	err = openAsRegistered(ctx, s, op)
	if event.CodeOf(err) == event.CodeNoResponder {
		// A tunnel that is open already needs no subscription.
		op.Type, op.Event = op.Event.Type, nil
		if again := executeTunnelOp(ctx, s, ops.OpenTunnel, op); event.CodeOf(again) != event.CodeNotFound {
			err = again
		}
	}
	if err != nil {
		return nil, err
	}
	t, err := tunnelWithKey(s, op.KeyHash)
	if err != nil {
		return nil, err
	}
	return tunnelMessage(auth.CallerOf(ctx), t), nil
}

// setTunnelKind gives an opening event its kind, unless it has one.
func setTunnelKind(e *edriv1.CloudEvent) {
	if e == nil {
		return
	}
	if e.Attributes == nil {
		e.Attributes = map[string]*edriv1.CloudEvent_CloudEventAttributeValue{}
	}
	if e.Attributes[event.AttrKind] == nil {
		e.Attributes[event.AttrKind] = &edriv1.CloudEvent_CloudEventAttributeValue{
			Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: event.KindTunnel},
		}
	}
}

// openAsRegistered opens a kept tunnel if the caller or the type asks for it. The leader refuses a tunnel
// that contradicts its type, and may know a newer type than this node.
func openAsRegistered(ctx context.Context, s *backend.Service, op *edriv1.OpenTunnel) error {
	asked := op.Kept
	isKept := func() bool {
		kept, _ := s.Config.Types.IsKept(op.Event.GetType())
		return asked || kept
	}
	op.Kept = isKept()
	err := executeTunnelOp(ctx, s, ops.OpenTunnel, op)
	if event.CodeOf(err) != event.CodeInvalid || s.Await(ctx, backend.Freshness{Linearizable: true}) != nil || isKept() == op.Kept {
		return err
	}
	op.Kept = !op.Kept
	return executeTunnelOp(ctx, s, ops.OpenTunnel, op)
}

func executeTunnelOp(ctx context.Context, s *backend.Service, number int32, op proto.Message) error {
	body, err := wire.Binary{}.Marshal(op)
	if err != nil {
		return apierror.Invalid(err)
	}
	_, err = s.Execute(ctx, wire.AppendOp(nil, number, body, nil))
	return err
}

func tunnelWithKey(s *backend.Service, hash []byte) (*tunnels.Tunnel, error) {
	v := s.Config.Node.View()
	defer v.Close()
	return tunnels.WithKey(v, hash)
}

func tunnelByID(s *backend.Service, id uint64) (*tunnels.Tunnel, error) {
	v := s.Config.Node.View()
	defer v.Close()
	return tunnels.Get(v, event.Position(id))
}

func attachTunnel(ctx context.Context, s *backend.Service, op *edriv1.AttachTunnel) (*edriv1.Tunnel, error) {
	if err := executeTunnelOp(ctx, s, ops.AttachTunnel, op); err != nil {
		return nil, err
	}
	t, err := tunnelByID(s, op.Position)
	if err != nil {
		return nil, err
	}
	return tunnelMessage(auth.CallerOf(ctx), t), nil
}

func closeTunnel(ctx context.Context, s *backend.Service, op *edriv1.CloseTunnel) (*edriv1.CloseTunnelResponse, error) {
	return &edriv1.CloseTunnelResponse{}, executeTunnelOp(ctx, s, ops.CloseTunnel, op)
}

func getTunnel(ctx context.Context, s *backend.Service, r *edriv1.GetTunnelRequest) (*edriv1.Tunnel, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	t, err := tunnelByID(s, r.Id)
	if err != nil {
		return nil, err
	}
	c := auth.CallerOf(ctx)
	if err := c.Needs(core.Right{Verb: core.Read, Object: core.Streams, Name: t.Stream, Of: "tunnel " + t.ID.String()}); err != nil {
		return nil, err
	}
	return tunnelMessage(c, t), nil
}

func listTunnels(ctx context.Context, s *backend.Service, r *edriv1.ListTunnelsRequest) (*edriv1.ListTunnelsResponse, error) {
	if r.Limit > maxTunnelsListed {
		return nil, event.Errorf(event.CodeInvalid, "limit %d: at most %d tunnels at a time", r.Limit, maxTunnelsListed)
	}
	r.Limit = cmp.Or(r.Limit, maxTunnelsListed)
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	c, list := auth.CallerOf(ctx), &edriv1.ListTunnelsResponse{}
	hides := c.Hides(core.Read, core.Streams)
	v := s.Config.Node.View()
	defer v.Close()
	for t, err := range tunnels.List(v, event.Position(r.After)) {
		switch {
		case err != nil:
			return nil, err
		case t.Ended != 0 && !r.Ended || hides != nil && hides(t.Stream):
		case len(list.Tunnels) == int(r.Limit):
			list.Next = list.Tunnels[r.Limit-1].Id
			return list, nil
		default:
			list.Tunnels = append(list.Tunnels, tunnelMessage(c, t))
		}
	}
	return list, nil
}

// tunnelMessage describes a tunnel. Its handler is only shown to a caller with a right to the subscription.
func tunnelMessage(c auth.Caller, t *tunnels.Tunnel) *edriv1.Tunnel {
	in, out := t.Written()
	m := &edriv1.Tunnel{
		Id: uint64(t.ID), Type: t.Type, Stream: t.Stream, Kept: t.Kept, State: t.State, Attempt: uint32(t.Attempt),
		Opened: int64(t.Opened), Ended: int64(t.Ended), Problem: t.Problem, Callers: t.Callers(), Lost: t.Lost,
	}
	if t.Kept {
		m.In, m.Out = directionMessage(in), directionMessage(out)
		m.Mark = &edriv1.TunnelMark{Read: t.Mark.Read, Frames: t.Mark.Frames, Bytes: t.Mark.Bytes}
	}
	if e := t.Err(); e != nil {
		m.Error = &edriv1.Error{Code: string(e.Code), Message: e.Message}
	}
	if c.May(core.Read, core.Subscriptions, t.Subscription) || c.May(core.Consume, core.Subscriptions, t.Subscription) {
		m.Subscription, m.Member, m.Reason = t.Subscription, t.Member, t.Reason
	}
	return m
}

func directionMessage(d frames.Direction) *edriv1.TunnelDirection {
	return &edriv1.TunnelDirection{Frames: d.Frames, Bytes: d.Bytes, Cost: d.Cost, Closed: d.Closed}
}
