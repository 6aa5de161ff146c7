package subscriptionapi

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerChange(t *rpc.Table) {
	rpc.Unary(t, rpcnames.SubscriptionsCreateProcedure, createSubscription, auth.ByCommit.Audited("edri.control.created"))
	rpc.Unary(t, rpcnames.SubscriptionsUpdateProcedure, rpc.NamedOp(ops.UpdateSubscription, (*edriv1.UpdateSubscription).GetName, changeSubscription), auth.ByCommit.Audited("edri.control.changed"))
	rpc.Unary(t, rpcnames.SubscriptionsDeleteProcedure, rpc.OpWithoutResult[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse](ops.DeleteSubscription), auth.ByCommit.Audited("edri.control.deleted"))
	rpc.Unary(t, rpcnames.SubscriptionsPauseProcedure, rpc.NamedOp(ops.PauseSubscription, (*edriv1.PauseSubscription).GetName, changeSubscription), auth.ByCommit.Audited("edri.control.paused"))
	rpc.Unary(t, rpcnames.SubscriptionsSeekProcedure, seekSubscription, auth.ByCommit.Audited("edri.control.moved"))
}

func createSubscription(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.CreateSubscription]) (*edriv1.Subscription, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	asked := &edriv1.Start{Start: request.Start.GetStart()}
	var body []byte
	if asked.Start == nil {
		body, err = withHarmlessStart(ctx, s, request)
	} else {
		body, err = WithStart(ctx, s, f.Bytes, request, request.Start)
	}
	if err != nil {
		return nil, err
	}
	if hasSubscription(s, request.Name) {
		asked = nil // it stays where it is
	}
	answer, err := changeSubscription(ctx, s, ops.CreateSubscription, body, request.Name)
	warnOfStart(ctx, s, answer, asked)
	return answer, err
}

func seekSubscription(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.SeekSubscription]) (*edriv1.Subscription, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	asked := &edriv1.Start{Start: request.Start.GetStart()}
	body, err := WithStart(ctx, s, f.Bytes, request, request.Start)
	if err != nil {
		return nil, err
	}
	before, _ := describeSubscription(ctx, s, request.Name) // the result only decides about warnings
	repeated, err := backend.Once(ctx, nil, func(guard []byte) error {
		_, err := s.Execute(ctx, wire.AppendOp(guard, ops.SeekSubscription, body, nil))
		return err
	})
	if err != nil {
		return nil, err
	}
	answer, err := describeSubscription(ctx, s, request.Name)
	if err != nil || repeated {
		return answer, err
	}
	warnOfStart(ctx, s, answer, asked)
	for _, warning := range seekWarnings(before, request.Start) {
		answer.Warnings = append(answer.Warnings, warning)
		s.Config.Logger.Warn("a seek has dropped unfinished work", "subscription", request.Name, "warning", warning)
	}
	return answer, nil
}

// seekWarnings describes the unfinished work that a seek drops. A start at a time must be resolved to its position.
func seekWarnings(before *edriv1.Subscription, start *edriv1.Start) (warnings []string) {
	if start.GetFirst() {
		return nil
	}
	oldest, to := before.GetOldestPosition(), start.GetPosition()
	if oldest != 0 && (to == 0 || oldest < to) {
		warnings = append(warnings, fmt.Sprintf("the seek has dropped unfinished events before the new position, and they will not be "+
			"delivered; the oldest is at position %d, so seek to %[1]d to get them back", oldest))
	}
	if before.GetDead() > 0 && before.GetConfig().GetOnDead() == event.OnDeadHold {
		warnings = append(warnings, "after a seek, the existing dead letters no longer hold back later events with their ordering keys")
	}
	return warnings
}

// changeSubscription executes an operation and returns how the subscription is then.
func changeSubscription(ctx context.Context, s *backend.Service, op int32, body []byte, name string) (*edriv1.Subscription, error) {
	if _, err := s.Execute(ctx, wire.AppendOp(nil, op, body, nil)); err != nil {
		return nil, err
	}
	return describeSubscription(ctx, s, name)
}

// hasSubscription reports whether this node knows a subscription. It only decides about a warning.
func hasSubscription(s *backend.Service, name string) bool {
	v := s.Config.Node.View()
	defer v.Close()
	_, found, _ := router.SubscriptionOf(v, name)
	return found
}
