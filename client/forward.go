package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/managers"
)

// Forwarding returns the calls by which a node's links forward requests. Programs do not need them,
// and they may change.
func (c *Client) Forwarding() forward.Calls { return forwarding{c} }

type forwarding struct{ client *Client }

// Subscribe implements forward.Calls.
func (f forwarding) Subscribe(ctx context.Context, s event.Subscription, replace bool) (err error) {
	request := &edriv1.CreateSubscription{Name: s.Name, Config: configMessage(s), Start: startMessage(managers.Start{}), Ensure: replace, Linked: true}
	if replace {
		if request.Config, _, err = f.client.replacingConfig(ctx, s); err != nil {
			return err
		}
	}
	_, _, err = changeSubscription(ctx, f.client, subscriptionsCreate, request)
	if !replace && event.CodeOf(err) == event.CodeExists {
		return nil
	}
	return err
}

// Claim implements forward.Calls.
func (f forwarding) Claim(ctx context.Context, subscription string, request event.Position, cluster event.Epoch, decline bool) (time.Duration, error) {
	m := &edriv1.ClaimRequest{Subscription: subscription, Request: uint64(request), Cluster: cluster[:], Decline: decline}
	result, err := f.client.Commit(ctx, keyOp(ops.ClaimRequest, m))
	if err != nil {
		return 0, err
	}
	return result.Results[0].timeLeft, nil
}

// ClaimCall implements forward.Calls.
func (f forwarding) ClaimCall(ctx context.Context, subscription string, request event.Position, cluster event.Epoch) (time.Duration, string, error) {
	m := &edriv1.ClaimRequest{Subscription: subscription, Request: uint64(request), Cluster: cluster[:]}
	result, err := f.client.Commit(ctx, keyOp(ops.ClaimRequest, m))
	if err != nil {
		return 0, "", err
	}
	return result.Results[0].timeLeft, result.Results[0].call, nil
}

// Withdraw implements forward.Calls.
func (f forwarding) Withdraw(ctx context.Context, r *forward.Request) (event.Position, error) {
	m := &edriv1.WithdrawRequest{Key: r.Key, Timeout: int64(timeLeft(ctx)), Link: r.Link}
	result, err := f.client.Commit(ctx, keyOp(ops.WithdrawRequest, m))
	if err != nil {
		return 0, err
	}
	return result.Results[0].Position, nil
}

// Forward implements forward.Calls.
func (f forwarding) Forward(ctx context.Context, r *forward.Request) (event.Recorded, error) {
	c, request := f.client, wire.SendRequest{Stream: r.Stream, Call: true, Origin: r.Origin, Link: r.Link}
	var err error
	if request.Event, err = event.AppendValid(nil, &r.Event); err != nil {
		return event.Recorded{}, err
	}
	if r.Key != "" {
		if request.Once, err = (&Once{Key: r.Key}).encode(); err != nil {
			return event.Recorded{}, err
		}
	}
	var outcome Outcome
	err = c.cluster.RepeatAt(ctx, c.cluster.Servers.TowardsLeader, nodes.Lasting, func(ctx context.Context, n *nodes.Server) error {
		request.Timeout = int64(timeLeft(ctx)) // each retry has less time left
		encoded, err := c.cluster.CallsOf(n).Call(ctx, &nodes.SendFrame{Bytes: wire.AppendSendRequest(nil, &request)})
		if err == nil {
			outcome, err = newOutcome(encoded)
		}
		if err == nil {
			err = outcome.openError(event.CodeOutcomeUnknown)
		}
		return err
	})
	if err != nil {
		return event.Recorded{}, err
	}
	if len(outcome.Responses) > 0 {
		return outcome.Responses[0], nil
	}
	return outcome.response()
}

// timeLeft returns the time until the deadline of ctx. The result is at least 1 ms, the shortest timeout that a
// request may have.
func timeLeft(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline()
	return max(time.Until(deadline), time.Millisecond)
}
