package api

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

func addSubscriptions(t *table) {
	unary(t, edriv1connect.SubscriptionsCreateProcedure, (*service).createSubscription, byCommit.audited("edri.control.created"))
	unary(t, edriv1connect.SubscriptionsUpdateProcedure, namedOp(ops.UpdateSubscription, (*edriv1.UpdateSubscription).GetName, (*service).changeSubscription), byCommit.audited("edri.control.changed"))
	unary(t, edriv1connect.SubscriptionsDeleteProcedure, opWithoutResult[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse](ops.DeleteSubscription), byCommit.audited("edri.control.deleted"))
	unary(t, edriv1connect.SubscriptionsPauseProcedure, namedOp(ops.PauseSubscription, (*edriv1.PauseSubscription).GetName, (*service).changeSubscription), byCommit.audited("edri.control.paused"))
	unary(t, edriv1connect.SubscriptionsSeekProcedure, (*service).seekSubscription, byCommit.audited("edri.control.moved"))
}

func (s *service) createSubscription(ctx context.Context, f *wire.Frame[edriv1.CreateSubscription]) (*edriv1.Subscription, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	asked := &edriv1.Start{Start: request.Start.GetStart()}
	body, err := s.withStart(ctx, f.Bytes, request, request.Start)
	if err != nil {
		return nil, err
	}
	if s.hasSubscription(request.Name) {
		asked = nil // it stays where it is
	}
	answer, err := s.changeSubscription(ctx, ops.CreateSubscription, body, request.Name)
	s.warnOfStart(ctx, answer, asked)
	return answer, err
}

func (s *service) seekSubscription(ctx context.Context, f *wire.Frame[edriv1.SeekSubscription]) (*edriv1.Subscription, error) {
	request, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	asked := &edriv1.Start{Start: request.Start.GetStart()}
	body, err := s.withStart(ctx, f.Bytes, request, request.Start)
	if err != nil {
		return nil, err
	}
	before, _ := s.subscription(ctx, request.Name) // the result only decides about warnings
	answer, err := s.changeSubscription(ctx, ops.SeekSubscription, body, request.Name)
	if err != nil {
		return nil, err
	}
	s.warnOfStart(ctx, answer, asked)
	for _, warning := range seekWarnings(before, request.Start) {
		answer.Warnings = append(answer.Warnings, warning)
		s.cfg.Logger.Warn("a seek has dropped unfinished work", "subscription", request.Name, "warning", warning)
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

// executeOp executes a commit of one operation and returns the operation's result.
func (s *service) executeOp(ctx context.Context, op int32, body []byte) (*edriv1.OpResult, error) {
	encoded, err := s.execute(ctx, wire.AppendOp(nil, op, body, nil))
	if err != nil {
		return nil, err
	}
	result := new(edriv1.CommitResult)
	if err := proto.Unmarshal(encoded, result); err != nil {
		return nil, err
	}
	if len(result.Results) != 1 {
		return nil, event.Errorf(event.CodeInternal, "%d results of one operation", len(result.Results))
	}
	return result.Results[0], nil
}

// changeSubscription executes an operation and returns how the subscription is then.
func (s *service) changeSubscription(ctx context.Context, op int32, body []byte, name string) (*edriv1.Subscription, error) {
	if _, err := s.execute(ctx, wire.AppendOp(nil, op, body, nil)); err != nil {
		return nil, err
	}
	return s.subscription(ctx, name)
}
