package runop

import (
	"bytes"
	"slices"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// LevelOfDefinition returns the feature level that an edri.v1.DefineWorkflow needs.
func LevelOfDefinition(d Definition) uint32 {
	if d.QueueField != nil {
		return feature.Queues
	}
	return feature.First
}

// LevelOfTarget returns the feature level that an operation needs for the way in which it names its run.
func LevelOfTarget[T interface{ Named() rows.Target }](o T) uint32 {
	if o.Named().Follow {
		return feature.FollowRuns
	}
	return feature.First
}

// LevelOfStart returns the feature level that an edri.v1.StartRun needs.
func LevelOfStart(o Start) uint32 {
	if o.SameWorkflow {
		return feature.SameWorkflow
	}
	if o.Kept != nil {
		return feature.UnreadSignals
	}
	if o.Cause != nil {
		return feature.RunKeys
	}
	if o.Trace.Given() {
		return feature.Traces
	}
	if o.Priority != 0 {
		return feature.Queues
	}
	return feature.First
}

// LevelOfUpdate returns the feature level that an edri.v1.UpdateRun needs.
func LevelOfUpdate(o Update) uint32 {
	if o.SameName {
		return feature.UpdateNames
	}
	return LevelOfTarget(o)
}

// LevelOfAdvance returns the feature level that an edri.v1.AdvanceRun needs.
func LevelOfAdvance(o Advance) uint32 {
	level := uint32(feature.First)
	switch {
	case o.Rules == replayrules.Defaults07:
		level = feature.Defaults07
	case o.GracePeriod != 0:
		level = feature.SettledEndings
	case len(o.Unfinished) > 0:
		level = feature.KeepFailures
	case len(o.Unread) > 0:
		level = feature.UnreadSignals
	case o.Rules == replayrules.HashedIDs:
		level = feature.RunKeys
	case o.Trace.Given():
		level = feature.Traces
	case len(o.Signals) > 0 || o.Rules != 0 || o.Strict:
		level = max(feature.AwaitedSignals, feature.ReplayRules)
	}
	for i := range o.Records {
		level = max(level, levelOfRecord(&o.Records[i]), levelOfCommand(&o.Records[i]))
	}
	return level
}

// levelOfRecord returns the feature level that a worker's history event needs.
func levelOfRecord(r *Record) uint32 {
	if ids.HasProgress(r.Calls) {
		return feature.SafeDeploys
	}
	if bytes.Contains(r.Calls, []byte(ids.ValuePrefix)) {
		return feature.ProtectedCalls
	}
	if r.Calls != nil || string(r.Kind) == workflows.KindIDsRecorded || string(r.Kind) == workflows.KindInputChanged {
		return feature.RunKeys
	}
	return feature.First
}

// levelOfCommand returns the feature level that the command of a history event needs. It ignores decoding errors, which
// AdvanceChecker reports.
func levelOfCommand(r *Record) uint32 {
	switch r.Do {
	case DoAskPermit, DoDropPermit:
		return feature.Queues
	case DoSend:
		if c, _ := DecodeSending(r.Command); c.Op == ops.StartRun {
			o, _ := DecodeStart(c.Body)
			return max(feature.RunsSend, LevelOfStart(o))
		}
		return feature.RunsSend
	case DoSendRequest:
		if c, _ := DecodeSendRequest(r.Command); !c.Call.IsZero() {
			return feature.RunKeys
		}
	case DoStartChild:
		c, _ := DecodeStartChild(r.Command)
		if c.OnClose == CloseDefault || c.WaitForID {
			return feature.SettledEndings
		}
		return LevelOfStart(c.Start)
	case DoEnd:
		end, _ := DecodeEnd(r.Command)
		level := uint32(feature.First)
		if end.Expected {
			level = feature.KeepFailures
		}
		if end.Next != nil {
			level = max(level, LevelOfStart(*end.Next))
		}
		return level
	case DoAwaitEvent:
		switch c, _ := DecodeAwaitEvent(r.Command); {
		case len(c.Prefix) > 0:
			return feature.AwaitStreamPrefix
		case c.After > 0:
			return feature.AwaitAfter
		}
	}
	return feature.First
}

// LevelOfReset returns the feature level that an edri.v1.ResetRun needs.
func LevelOfReset(o Reset) uint32 {
	if o.Accept != 0 {
		return feature.AuditedRisks
	}
	if o.hasDefaultPolicy() {
		return feature.SettledEndings
	}
	if o.hasDecisions() {
		return feature.RepairRisks
	}
	if o.Retry != nil || len(o.Attributes)+len(o.Spawns) > 0 {
		return feature.RetryContinues
	}
	if o.Repairs() {
		return feature.RepairRuns
	}
	return feature.First
}

// Repairs reports whether the reset discards failures or passes results to the new run. The new run then needs a worker
// that knows replayrules.Repaired.
func (o *Reset) Repairs() bool {
	return len(o.Failures) > 0 || len(o.Children) > 0 || o.Retry != nil && len(o.Retry.Entries) > 0
}

// hasDecisions reports whether the field Decisions is set in o, or in the nested retry of a child. Any caller can write
// this operation by hand, so a child may have the field although o lacks it.
func (o *Reset) hasDecisions() bool {
	return o.Decisions != nil || o.Retry != nil && slices.ContainsFunc(o.Retry.Work, func(k KeptWork) bool { return k.Retry != nil && k.Retry.hasDecisions() })
}

// hasDefaultPolicy reports whether a retry continues a child, at any depth, whose close policy is CloseDefault.
func (o *Reset) hasDefaultPolicy() bool {
	return o.Retry != nil && slices.ContainsFunc(o.Retry.Work, func(k KeptWork) bool {
		return k.OnClose == CloseDefault || k.Retry != nil && k.Retry.hasDefaultPolicy()
	})
}
