package repair

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// replay is a history that a worker must replay before the gate decides.
type replay struct {
	id, workflow string
	number       uint64
	repair       changes.Repair
}

// willReplay adds the history that op leaves to the plan's replays. For a paused run, op is nil.
func (p *planner) willReplay(r *rows.Run, op *runop.Reset) error {
	answers, err := answersOf(p.v, r)
	repair := changes.Repair{Answers: answers}
	if op != nil {
		repair.Cut, repair.Failures, repair.Retry = op.Revision, op.Failures, op.Retry != nil
		for _, child := range op.Children {
			repair.Inputs = append(repair.Inputs, changes.Input{Kind: run.KindChildCompleted, Data: child})
		}
	}
	if repair.Retry {
		for _, e := range op.Retry.Entries {
			repair.Inputs = append(repair.Inputs, changes.Input{Kind: string(e.Kind), Data: e.Data})
		}
	}
	p.replays = append(p.replays, replay{string(r.ID), string(r.Type), r.Number, repair})
	return err
}

// answersOf returns the answers that the cluster would apply to a run's changed calls.
func answersOf(v *core.View, r *rows.Run) ([]changes.Answer, error) {
	row, err := v.Get(rows.Table, rows.NameKey(rows.KindAnswers, r.Type))
	if err != nil {
		return nil, err
	}
	answers, err := rows.ParseAnswers(row)
	if v.Feature >= feature.GraceNeedsNoAnswer {
		answers = changes.WithGraceAnswer(answers)
	}
	return answers, err
}

// ask lets a worker do the replay. The result is the zero value if no worker has done it.
func (r *replay) ask(ctx context.Context, query Query) (result changes.Replayed) {
	input, err := r.repair.Encode()
	if err != nil || ctx.Err() != nil {
		return result
	}
	answer, refusal, err := query(ctx, r.id, r.number, replayrules.RepairQuery, input)
	if err != nil || refusal != nil || result.Decode(answer) != nil || !result.Done {
		return changes.Replayed{}
	}
	return result
}

// addReplay adds the result of a replay to the plan's facts.
func (plan *Plan) addReplay(r *replay, result changes.Replayed) {
	switch {
	case !result.Done:
		plan.Unchecked = true
	case result.Risk != "":
		plan.addRisks(run.Risk{Kind: run.RiskRepeat, Run: r.id, Why: result.Risk})
	case result.Pause != "":
		same, other := changes.Choices(result.Calls)
		plan.Pauses = append(plan.Pauses, run.RepairPause{Run: r.id, Workflow: r.workflow, Why: result.Pause, SameWork: same, OtherWork: other})
	}
}
