package client

import (
	"context"
	"slices"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/lossless"
	fields "github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/managers"
)

// opKind says how the defaults of 0.7 treat an operation. An Op is encoded before its client is known.
type opKind uint8

const (
	opChange        opKind = iota // any other operation, and every effect of a handler
	opAppend                      // appends an event now
	opCheck                       // a condition or an idempotency key, which is no change
	opStartOrReuse                // a start with ConflictUse, and without SameWorkflow
	opToNumberedRun               // a signal or a cancel that names its run by number
	opNamedLater                  // a delayed event whose id the program has chosen
)

// The numbers of the fields Append.fail_if_duplicate, AppendLater.id_per_time and StartRun.same_workflow, and of
// follow in SignalRun and CancelRun.
const (
	failIfDuplicateField = 5
	idPerTimeField       = 4
	sameWorkflowField    = 17
	followField          = 15
)

func (o Op) as(kind opKind) Op {
	o.kind = kind
	return o
}

// to marks a signal or a cancel that the defaults may pass on to the run's successor.
func (o Op) to(run RunID) Op {
	if run.Number == 0 {
		return o
	}
	return o.as(opToNumberedRun)
}

// follows reports whether a query or an update goes to the run's last successor.
func (c *Client) follows(ctx context.Context, run RunID) bool {
	return run.Number != 0 && c.defaults(ctx) >= defaults.V07
}

// withFlag returns a copy of the operation in which a boolean field is set.
func (o Op) withFlag(number uint32) Op {
	if o.err != nil {
		return o
	}
	commit := fields.Walk(o.encoded)
	commit.Next()
	op := fields.Walk(commit.Bytes)
	op.Next()
	return Op{encoded: wire.AppendOp(nil, int32(op.Number), fields.AppendBool(slices.Clip(op.Bytes), number, true), nil)}
}

// completeOps returns a commit's operations with the options that the defaults set. With each, the operations are
// independent, so a duplicate says nothing about the others.
func (c *Client) completeOps(ctx context.Context, ops []Op, each bool) []Op {
	changes := slices.ContainsFunc(ops, func(o Op) bool { return o.kind != opAppend && o.kind != opCheck })
	if !changes || c.defaults(ctx) < defaults.V07 {
		return ops
	}
	ops = slices.Clone(ops)
	for i, o := range ops {
		switch err := lossless.Refusal(c.defaults(ctx), o.signal); {
		case err != nil:
			ops[i].err = err
		case o.kind == opAppend && !each:
			ops[i] = o.withFlag(failIfDuplicateField)
		case o.kind == opNamedLater:
			ops[i] = o.withFlag(idPerTimeField)
		case o.kind == opStartOrReuse:
			ops[i] = o.withFlag(sameWorkflowField)
		case o.kind == opToNumberedRun:
			ops[i] = o.withFlag(followField)
		}
	}
	return ops
}

// completeEffects is like completeOps, for a handler's effects. There, a start with a signal uses an open run.
func (c *Client) completeEffects(ctx context.Context, e managers.Effects) managers.Effects {
	if c.defaults(ctx) < defaults.V07 {
		return e
	}
	if slices.ContainsFunc(e.Appends, managers.Append.IsDelayed) {
		e.Appends = slices.Clone(e.Appends)
		for i, a := range e.Appends {
			if a.Event.ID != "" && !a.GeneratedID {
				e.Appends[i].IDPerTime = true
			}
		}
	}
	e.Runs = slices.Clone(e.Runs)
	for i, run := range e.Runs {
		if run.Workflow != "" && run.Signal != "" {
			e.Runs[i].SameWorkflow = true
		}
	}
	return e
}

// completeSchedule is like completeOps, for a schedule's action.
func (c *Client) completeSchedule(ctx context.Context, spec *edriv1.ScheduleSpec) {
	if start := spec.GetAction().GetStart(); start.GetConflict() == edriv1.StartRun_USE && c.defaults(ctx) >= defaults.V07 {
		start.SameWorkflow = true
	}
}

// completeSubscription is like completeOps, for a subscription. A target with a maker was read from the cluster. It
// stays as it is, because a change would make the caller its maker.
func (c *Client) completeSubscription(ctx context.Context, s event.Subscription) event.Subscription {
	if c.defaults(ctx) < defaults.V07 {
		return s
	}
	if s.OnLoss == "" {
		s.OnLoss = event.OnLossAlarm
	}
	if t := s.Target; t != nil && t.StartWorkflow != "" && t.Signal != "" && t.Maker == "" {
		s.Target = new(*t)
		s.Target.SameWorkflow = true
	}
	return s
}

// subscriptionStart returns where a new subscription begins. The cluster ignores it for an existing subscription.
func (c *Client) subscriptionStart(ctx context.Context, start managers.Start) *edriv1.Start {
	start.First = start.First || start.IsZero() && c.defaults(ctx) >= defaults.V07
	return startMessage(start)
}
