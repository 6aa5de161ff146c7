package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
)

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{Name: machineName, Holds: holds, Needs: needs, Owner: owner, Losses: losses, Lose: tellLoss, RecordsLosses: core.Subscriptions, Leftovers: leftovers, Dependents: dependents, Unreached: unreached, Restored: pausePushes, Ops: []core.Row{
		core.Op(ops.CreateSubscription, "create_subscription", decodeCreate, checkCreate, m.deliveries.create).
			SinceFor(levelOfCreate).
			NeedsIn(func(v *core.View, o createOp) ([]core.Right, error) { return rightsToRedefine(v, o.name, o.config) }),
		core.Op(ops.UpdateSubscription, "update_subscription", decodeUpdate, checkUpdate, m.deliveries.update).
			SinceFor(func(o updateOp) uint32 { return levelOfConfig(o.config) }).
			NeedsIn(func(v *core.View, o updateOp) ([]core.Right, error) { return rightsToRedefine(v, o.name, o.config) }),
		core.Op(ops.DeleteSubscription, "delete_subscription", decodeDelete, checkName, m.deliveries.delete).Spares().
			Audits(func(name []byte) core.Act { return act("deleted", name) }).
			Needs(func(name []byte) []core.Right { return on(core.Define, name) }),
		core.Op(ops.PauseSubscription, "pause_subscription", decodePause, checkPause, m.deliveries.pause).Spares().
			Audits(func(o pauseOp) core.Act { return act(core.PausedOrResumed(o.paused), o.name) }).
			Needs(func(o pauseOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.SeekSubscription, "seek_subscription", decodeSeek, checkSeek, m.deliveries.seek).
			Audits(func(o seekOp) core.Act { return act("moved", o.name) }).
			Needs(func(o seekOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.Redrive, "redrive", decodeRedrive, checkRedrive, m.deliveries.redrive).
			Audits(func(o redriveOp) core.Act { return act("redriven", o.name) }).
			Needs(func(o redriveOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.Dismiss, "dismiss", decodeDismiss, checkDismiss, m.deliveries.dismiss).Since(feature.Barriers).
			Audits(func(o dismissOp) core.Act { return act("dismissed", o.name) }).
			Needs(func(o dismissOp) []core.Right { return on(core.Control, o.name) }),
		core.DismissLossesOp(ops.DismissSubscriptionLosses, "subscription", core.Subscriptions),
		core.Op(ops.ChangePending, "change_pending", decodeChangePending, checkChangePending, m.deliveries.changePending).Since(feature.RetryNow).
			Audits(actOnPending).
			Needs(func(o changePendingOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.Settle, "settle", decodeSettle, checkSettle, m.deliveries.settle).Spares().Alone(settlesAlone).
			Needs(rightsToSettle),
		core.Op(ops.Once, "once", decodeOnce, checkOnce, m.requests.once).Since(feature.IdempotencyKeys).Guards(m.requests.finishOnce),
		core.Op(ops.SendRequest, "send_request", decodeSend, m.checkSend, m.requests.send).SinceFor(levelOfSend).
			Needs(rightsToSend),
		core.Op(ops.Respond, "respond", decodeRespond, m.checkRespond, m.requests.respond).
			NeedsIn(rightsToRespond),
		core.Op(ops.ClaimRequest, "claim_request", decodeClaim, checkClaim, claimRequest).Since(feature.ForwardedRequests).
			Needs(func(o claimOp) []core.Right { return on(core.Consume, o.name) }),
		core.Op(ops.WithdrawRequest, "withdraw_request", decodeWithdraw, checkWithdraw, m.requests.withdraw).Since(feature.ForwardedRequests).
			Needs(func(o withdrawOp) []core.Right { return []core.Right{rightToConnect(o.link)} }),

		// Only the leader proposes these operations; see ops_leader.go.
		core.Op(ops.Advance, "advance", decodeAdvance, nil, m.deliveries.advance),
		core.Op(ops.Fail, "fail", decodeFail, nil, m.deliveries.fail),
		core.Op(ops.Checkpoint, "checkpoint", decodeCheckpoint, nil, m.deliveries.checkpoint).Spares(),
		core.Op(ops.SetIDForm, "set_id_form", decodeSetForm, nil, setForm).Spares().Since(feature.DeliveryIDs),
		core.Op(ops.TallySkipped, "tally_skipped", decodeTally, nil, tallySkipped).Since(feature.FilterLosses),
		core.Op(ops.SaveFindings, "save_findings", decodeFindings, nil, putFindings).Since(feature.WhereFindings),
		core.Op(ops.Sweep, "sweep", decodeSweep, nil, m.deliveries.sweep).Spares(),
		core.Op(ops.Release, "release", decodeRelease, nil, m.deliveries.release).Spares(),
		core.Op(ops.Answer, "answer", decodeAnswer, nil, m.requests.answer),
		core.Op(ops.CloseAttempt, "close_attempt", decodeAnswer, nil, m.requests.closeAttempt).Since(feature.Calls),
		core.Op(ops.Forget, "forget", decodeForget, nil, m.deliveries.forget).Spares().Since(feature.ForgetDeadLetters),

		// Any node may propose these internal operations; see erase.go and purge.go.
		core.Op(ops.PurgeAnswers, "purge_answers", decodePurgeAnswers, nil, purgeAnswers).Spares().Since(feature.PurgeResponses),
		core.Op(ops.EraseReasons, "erase_reasons", decodeEraseReasons, nil, eraseReasons).Spares().Since(feature.EraseReasons),
	}}
}

// This function returns the permission to perform an action on the named subscription.
func on(verb core.Verb, name []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Subscriptions, Name: string(name)}}
}

// rightsToDefine returns the permissions that a caller needs to define a subscription. Members receive its events
// without a read permission of their own. So the caller must be allowed to read all selected streams, however narrow
// the filter is.
func rightsToDefine(name, config []byte) []core.Right {
	rights := on(core.Define, name)
	s, err := parseConfig(name, config)
	if err != nil {
		return rights // The operation's check rejects the invalid config.
	}
	rights = append(rights, core.Selects(s.Stream, s.StreamPrefix, namesTypePrefix(&s.Filter, event.OwnTypePrefix)))
	if s.DeadLetterStream != "" {
		rights = append(rights, core.Right{Verb: core.Append, Object: core.Streams, Name: s.DeadLetterStream})
	}
	// A link's subscription is defined by the other cluster. Blocking retention beyond the default age or size needs an
	// extra permission, because it could fill this cluster's disks.
	if forward.IsSubscription(string(name)) && (s.MaxHoldAge > event.DefaultMaxHoldAge || s.MaxHoldBytes > event.DefaultMaxHoldBytes) {
		rights = append(rights, on(core.Control, name)...)
	}
	if !s.Target.IsZero() {
		// The nodes consume the subscription on behalf of the caller.
		rights = append(append(rights, on(core.Consume, name)...), targetRights(s.Target)...)
	}
	return rights
}

func rightsToSettle(o settleOp) []core.Right {
	return []core.Right{{Verb: core.Consume, Object: core.Subscriptions, Name: string(o.name), Delivered: o.position}}
}

// rightsToRespond returns the permissions that a caller needs to respond to a request. They cover the response's stream
// and source. They also cover the request's stream, because anyone could guess a request's position. That last
// permission is not needed if the same commit acknowledges the request's delivery.
func rightsToRespond(v *core.View, o respondOp) ([]core.Right, error) {
	rights := core.Appends(o.stream, o.event)
	for i := range rights {
		rights[i].Verb = core.Respond
	}
	if v == nil {
		return rights, nil
	}
	asked := core.Right{Verb: core.Respond, Object: core.Streams, Name: "*", Of: "the request at position " + o.request.String(), Delivered: o.request}
	if asked.Unseen = o.request > v.Journal().Last(); asked.Unseen {
		return append(rights, asked), nil
	}
	if r, known, err := RequestOf(v, o.request); !known && r.call == nil {
		return rights, err // There is no request at that position, and never will be, so no stream needs protection.
	}
	switch request, err := v.Journal().Get(o.request); {
	case err == nil:
		asked.Name = request.Stream
	case event.CodeOf(err) != event.CodeCompacted:
		return rights, err
	}
	return append(rights, asked), nil
}

func checkUpdate(o updateOp) error { return checkConfig(o.name, o.config) }

func checkRedrive(o redriveOp) error { return checkName(o.name) }

// settlesAlone returns an error if the member's result must not share its commit with effects. Only an acknowledgement
// may have effects. After a failure the event is delivered again, so its effects would be repeated.
func settlesAlone(o settleOp) *event.Error {
	if o.verb == verbAck {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "effects are committed with an ack alone: a nak, park or skip has none")
}

func act(done string, name []byte) core.Act {
	return core.Act{Done: done, Kind: "subscription", Name: string(name)}
}

func actOnPending(o changePendingOp) core.Act {
	if o.skip {
		return act("skipped", o.name)
	}
	return act("retried", o.name)
}

func (m *Machine) checkSend(o sendOp) error { return checkSend(o, &m.Limits) }

func (m *Machine) checkRespond(o respondOp) error { return checkRespond(o, &m.Limits) }
