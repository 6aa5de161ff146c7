package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router"
)

func init() {
	unary(edriv1connect.SubscriptionsCreateProcedure, (*service).createSubscription, byCommit.audited("edri.control.created"))
	unary(edriv1connect.SubscriptionsUpdateProcedure, namedOp(ops.UpdateSubscription, (*edriv1.UpdateSubscription).GetName, (*service).changeSubscription), byCommit.audited("edri.control.changed"))
	unary(edriv1connect.SubscriptionsDeleteProcedure, opWithoutResult[edriv1.DeleteSubscription, edriv1.DeleteSubscriptionResponse](ops.DeleteSubscription), byCommit.audited("edri.control.deleted"))
	unary(edriv1connect.SubscriptionsPauseProcedure, namedOp(ops.PauseSubscription, (*edriv1.PauseSubscription).GetName, (*service).changeSubscription), byCommit.audited("edri.control.paused"))
	unary(edriv1connect.SubscriptionsSeekProcedure, (*service).seekSubscription, byCommit.audited("edri.control.moved"))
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
	answer, err := s.changeSubscription(ctx, ops.SeekSubscription, body, request.Name)
	s.warnOfStart(ctx, answer, asked)
	return answer, err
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
	headers := s.pushHeaders(name)
	if _, err := s.execute(ctx, wire.AppendOp(nil, op, body, nil)); err != nil {
		return nil, err
	}
	answer, err := s.subscription(ctx, name)
	if target := answer.GetConfig().GetTarget(); headers != "" && target.GetPush() != "" && target.GetHeaders() == "" {
		s.cfg.Logger.Warn("an update has removed a push's custom headers; programs below feature level 5 do that unintentionally",
			"subscription", name, "headers", headers, "principal", callerOf(ctx).principal)
	}
	return answer, err
}

// pushHeaders returns the name of the secret that holds a push's custom headers, or "".
func (s *service) pushHeaders(name string) string {
	v := s.cfg.Node.View()
	defer v.Close()
	sub, found, _ := router.SubscriptionOf(v, name) // the result only decides about a warning
	if !found || sub.Config.Target == nil {
		return ""
	}
	return sub.Config.Target.Headers
}
