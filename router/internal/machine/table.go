package machine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/purge"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{Name: rows.Table, Holds: holds, Needs: needs, Owner: owner, Losses: losses, Lose: deliveries.TellLoss, RecordsLosses: core.Subscriptions, Leftovers: purge.Leftovers, Dependents: m.reports.Dependents, DependentsOf: m.reports.DependentsOf, Unreached: purge.Unreached, Restored: deliveries.PausePushes, Ops: []core.Row{
		core.Op(ops.CreateSubscription, "create_subscription", routerop.DecodeCreate, routerop.CheckCreate, m.deliveries.Create).
			SinceFor(func(o routerop.Create) uint32 { return subconfig.LevelOf(o.Config) }).
			NeedsIn(func(v *core.View, o routerop.Create) ([]core.Right, error) {
				return rightsToRedefine(v, o.Name, o.Config)
			}),
		core.Op(ops.UpdateSubscription, "update_subscription", routerop.DecodeUpdate, routerop.CheckUpdate, m.deliveries.Update).
			SinceFor(func(o routerop.Update) uint32 { return subconfig.LevelOf(o.Config) }).
			NeedsIn(func(v *core.View, o routerop.Update) ([]core.Right, error) {
				return rightsToRedefine(v, o.Name, o.Config)
			}),
		core.Op(ops.DeleteSubscription, "delete_subscription", routerop.DecodeDelete, routerop.CheckName, m.deliveries.Delete).Spares().
			Audits(func(name []byte) core.Act { return deliveries.Act("deleted", name) }).
			Needs(func(name []byte) []core.Right { return on(core.Define, name) }),
		core.Op(ops.PauseSubscription, "pause_subscription", routerop.DecodePause, routerop.CheckPause, m.deliveries.Pause).Spares().
			Audits(func(o routerop.Pause) core.Act { return deliveries.Act(core.PausedOrResumed(o.Paused), o.Name) }).
			Needs(func(o routerop.Pause) []core.Right { return on(core.Control, o.Name) }),
		core.Op(ops.SeekSubscription, "seek_subscription", routerop.DecodeSeek, routerop.CheckSeek, m.deliveries.Seek).
			Audits(func(o routerop.Seek) core.Act { return deliveries.Act("moved", o.Name) }).
			Needs(func(o routerop.Seek) []core.Right { return on(core.Control, o.Name) }),
		core.Op(ops.Redrive, "redrive", routerop.DecodeRedrive, routerop.CheckRedrive, m.deliveries.Redrive).
			Audits(func(o routerop.Redrive) core.Act { return deliveries.Act("redriven", o.Name) }).
			Needs(func(o routerop.Redrive) []core.Right { return on(core.Control, o.Name) }),
		core.Op(ops.Dismiss, "dismiss", routerop.DecodeDismiss, routerop.CheckDismiss, m.deliveries.Dismiss).
			Audits(func(o routerop.Dismiss) core.Act { return deliveries.Act("dismissed", o.Name) }).
			Needs(func(o routerop.Dismiss) []core.Right { return on(core.Control, o.Name) }),
		core.DismissLossesOp(ops.DismissSubscriptionLosses, "subscription", core.Subscriptions),
		core.Op(ops.ChangePending, "change_pending", routerop.DecodeChangePending, routerop.CheckChangePending, m.deliveries.ChangePending).
			Audits(deliveries.ActOnPending).
			Needs(func(o routerop.ChangePending) []core.Right { return on(core.Control, o.Name) }),
		core.Op(ops.Settle, "settle", routerop.DecodeSettle, routerop.CheckSettle, m.deliveries.Settle).Spares().Alone(routerop.SettlesAlone).
			Needs(rightsToSettle),
		core.Op(ops.Once, "once", routerop.DecodeOnce, routerop.CheckOnce, m.requests.Once).Guards(m.requests.FinishOnce),
		core.Op(ops.SendRequest, "send_request", routerop.DecodeSend, m.CheckSend, m.requests.Send).
			Needs(rightsToSend),
		core.Op(ops.Respond, "respond", routerop.DecodeRespond, m.checkRespond, m.requests.Respond).
			NeedsIn(rightsToRespond),
		core.Op(ops.ClaimRequest, "claim_request", routerop.DecodeClaim, routerop.CheckClaim, requests.ClaimRequest).
			Needs(func(o routerop.Claim) []core.Right { return on(core.Consume, o.Name) }),
		core.Op(ops.WithdrawRequest, "withdraw_request", routerop.DecodeWithdraw, routerop.CheckWithdraw, m.requests.Withdraw).
			Needs(func(o routerop.Withdraw) []core.Right { return []core.Right{rightToConnect(o.Link)} }),

		// Only the leader proposes these operations; see router/internal/routerop/leader.go.
		core.Op(ops.Advance, "advance", routerop.DecodeAdvance, nil, m.deliveries.Advance),
		core.Op(ops.Fail, "fail", routerop.DecodeFail, nil, m.deliveries.Fail),
		core.Op(ops.Checkpoint, "checkpoint", routerop.DecodeCheckpoint, nil, m.deliveries.Checkpoint).Spares(),
		core.Op(ops.SetIDForm, "set_id_form", routerop.DecodeSetForm, nil, effectid.SetForm).Spares(),
		core.Op(ops.TallySkipped, "tally_skipped", routerop.DecodeTally, nil, deliveries.TallySkipped),
		core.Op(ops.SaveFindings, "save_findings", routerop.DecodeFindings, nil, deliveries.PutFindings),
		core.Op(ops.Sweep, "sweep", routerop.DecodeSweep, nil, m.deliveries.Sweep).Spares(),
		core.Op(ops.Release, "release", routerop.DecodeRelease, nil, m.deliveries.Release).Spares(),
		core.Op(ops.Answer, "answer", routerop.DecodeAnswer, nil, m.requests.Answer),
		core.Op(ops.CloseAttempt, "close_attempt", routerop.DecodeAnswer, nil, m.requests.CloseAttempt),
		core.Op(ops.Forget, "forget", routerop.DecodeForget, nil, m.deliveries.Forget).Spares(),

		// Any node may propose these internal operations; see package purge.
		core.Op(ops.PurgeAnswers, "purge_answers", purge.DecodeAnswers, nil, purge.Answers).Spares(),
		core.Op(ops.EraseReasons, "erase_reasons", purge.DecodeEraseReasons, nil, purge.EraseReasons).Spares(),
	}}
}

// CheckSend validates a request against the machine's limits.
func (m *Machine) CheckSend(o routerop.Send) error { return routerop.CheckSend(o, &m.Limits) }

func (m *Machine) checkRespond(o routerop.Respond) error { return routerop.CheckRespond(o, &m.Limits) }
