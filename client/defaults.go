package client

import (
	"context"
	"math"
	"slices"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/base/nostart"
	"github.com/edri-io/edri/internal/base/warnings"
	fields "github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/managers"
)

var _ defaults.Declarer = (*Client)(nil)

// Defaults returns Config.Defaults. Managers and runners use it to share their client's declaration.
func (c *Client) Defaults() string { return c.cfg.Defaults }

// reporter returns the reporter for a call's mistakes, which the call's defaults may refuse.
func (c *Client) reporter(ctx context.Context) warnings.Reporter {
	reporter := c.urgent
	reporter.Defaults = c.cluster.Defaults(ctx)
	return reporter
}

// ErrNoBucket is wrapped by the error of a read of keys whose bucket does not exist, with the defaults of 0.7. That
// error has the code invalid, so that a test for not_found matches only a missing key.
var ErrNoBucket = nobucket.ErrMissing

// keyReadError returns the error that a program gets from a read of a bucket's keys.
func (c *Client) keyReadError(ctx context.Context, bucket string, err error) error {
	if !nobucket.Is(err) || c.cluster.Defaults(ctx) < defaults.V07 {
		return err
	}
	return nobucket.Refusal(bucket)
}

// hiddenFlag is a boolean that == ignores, because its two values are 0 and -0. Programs compare an empty list of a
// Query with the zero value, but checkQuery must tell the two apart.
type hiddenFlag float64

func hide(set bool) hiddenFlag {
	if set {
		return hiddenFlag(math.Copysign(0, -1))
	}
	return 0
}

func (f hiddenFlag) isSet() bool { return math.Signbit(float64(f)) }

// checkQuery refuses an empty list that would select all events, with the defaults of 0.7.
func (c *Client) checkQuery(ctx context.Context, q *Query) error {
	switch {
	case !q.Types.empty.isSet() && !q.StreamPrefixes.empty.isSet() || c.cluster.Defaults(ctx) < defaults.V07:
		return nil
	case q.Types.empty.isSet():
		return c.reporter(ctx).Warn(warnings.EmptyValue, "Query.Types: TypesOf got no type; to read all types, leave the field unset")
	}
	return c.reporter(ctx).Warn(warnings.EmptyValue, "Query.StreamPrefixes: PrefixesOf got no prefix, or an empty one; to read all streams, leave the field unset")
}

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
	return run.Number != 0 && c.cluster.Defaults(ctx) >= defaults.V07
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
func completeOps(ctx context.Context, c *nodes.Cluster, ops []Op, each bool) []Op {
	changes := slices.ContainsFunc(ops, func(o Op) bool { return o.kind != opAppend && o.kind != opCheck })
	if !changes || c.Defaults(ctx) < defaults.V07 {
		return ops
	}
	ops = slices.Clone(ops)
	for i, o := range ops {
		switch err := lossless.Refusal(o.signal); {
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

// completeSchedule is like completeOps, for a schedule's action.
func (c *Client) completeSchedule(ctx context.Context, spec *edriv1.ScheduleSpec) {
	if start := spec.GetAction().GetStart(); start.GetConflict() == edriv1.StartRun_USE && c.cluster.Defaults(ctx) >= defaults.V07 {
		start.SameWorkflow = true
	}
}

// completeSubscription is like completeOps, for a subscription. A target with a maker was read from the cluster. It
// stays as it is, because a change would make the caller its maker.
func (c *Client) completeSubscription(ctx context.Context, s event.Subscription) event.Subscription {
	if c.cluster.Defaults(ctx) < defaults.V07 {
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
	if start.IsZero() && nostart.Asked(ctx) {
		return nil
	}
	start.First = start.First || start.IsZero() && c.cluster.Defaults(ctx) >= defaults.V07
	return startMessage(start)
}
