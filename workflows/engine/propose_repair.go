package engine

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/repair"
)

// Plan is a retry or a reset of a run, with its facts and the gate's decision. Its method Op returns the operation to
// propose, or the refusal.
type Plan = repair.Plan

// Undecided is a step or a child run that may or may not have taken effect. A person must decide whether a
// repair repeats it.
type Undecided = repair.Undecided

// Retry asks for the retry of a failed or paused run, as edri.v1.RetryRun does.
type Retry = repair.Retry

// Reset asks for the reset of a run, as edri.v1.ResetRun does.
type Reset repair.Reset

// PlanRetry plans the retry of a failed or paused run, on the leader. It returns check_failed if the run cannot be
// retried, whatever the caller accepts.
func (e *Engine) PlanRetry(ctx context.Context, view func() *core.View, ask Retry) (Plan, error) {
	return repair.Cluster{View: view, Query: e.Query, Overlaps: cron.WouldOverlap}.PlanRetry(ctx, ask)
}

// PlanReset plans the reset of a run, on the leader. It returns the same errors as ResetInfoOf.
func (e *Engine) PlanReset(ctx context.Context, view func() *core.View, ask Reset) (Plan, error) {
	return repair.Cluster{View: view, Query: e.Query, Overlaps: cron.WouldOverlap}.PlanReset(ctx, repair.Reset(ask))
}

// PlanReset is like Reset.Plan, for a reset that accepts no risk. Number 0 means the latest run with the id.
func PlanReset(v *core.View, id string, number uint64, revision event.Revision, dropSignals bool, reason string) (Plan, error) {
	return Reset{Run: id, Number: number, Revision: revision, DropSignals: dropSignals, Reason: reason}.Plan(v)
}

// Plan is like Engine.PlanReset, but lets no worker replay the run.
func (ask Reset) Plan(v *core.View) (Plan, error) {
	return repair.Reset(ask).PlanUnchecked(v, cron.WouldOverlap)
}

// CheckResume returns check_failed if resuming a run would repeat an at-most-once step. The resume operation itself
// makes all other checks.
func CheckResume(v *core.View, id string, number uint64) error {
	return repair.CheckResume(v, id, number)
}

// ResetInfo has the facts about a run that the reset operation must include.
type ResetInfo struct {
	Number  uint64
	Through event.Revision // the last revision of the run's history
	// Signals has the signals in the history after the target revision, including unhandled signals. It is empty if
	// the reset drops signals.
	Signals []run.Signal
	// Children has the completion events of child runs that completed although their parent was canceled. It is set
	// only for a reset to just before the cancellation. These children are not started again.
	Children []string
}

// ResetInfoOf collects the ResetInfo for a reset of a run to a revision. Number 0 means the latest run with the id.
// It returns too_large if the signals do not fit in a reset. It returns invalid if the revision is beyond the
// history, or if the run's code had already ended at that revision.
func ResetInfoOf(v *core.View, id string, number uint64, revision event.Revision, drop bool) (ResetInfo, error) {
	info, err := repair.ResetInfoOf(v, id, number, revision, drop)
	return ResetInfo(info), err
}
