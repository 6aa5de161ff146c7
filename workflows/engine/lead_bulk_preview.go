package engine

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/repair"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// previewTime is how long the preview of a bulk repair checks runs.
	previewTime = 3 * time.Second
	// maxPreviewed limits the steps and the compensations that a preview names.
	maxPreviewed = 100
)

// PreviewBulkRepair tells what the retry or dismissal of many failed runs would do. Only the leader can answer.
func (e *Engine) PreviewBulkRepair(ctx context.Context, view func() *core.View, ask run.BulkRepair) (p run.BulkPreview, _ error) {
	b, err := previewedRepair(view, ask)
	if err != nil {
		return p, err
	}
	groups, err := e.groupsOfBulk(ctx, view, b)
	if err != nil {
		return p, err
	}
	runs := slices.Concat(groups...)
	p.Runs = uint64(len(runs))
	p.Cutoff = b.Cutoff
	if b.Dismiss {
		p.Unfinished, err = unfinishedIn(view, groups)
		return p, err
	}
	return p, e.previewRetries(ctx, view, runs, &retryTally{accept: b.Accept, preview: &p})
}

// previewedRepair returns a repair that selects the runs which have failed until now.
func previewedRepair(view func() *core.View, ask run.BulkRepair) (*bulk.Repair, error) {
	b := new(bulk.Repair)
	b.BulkRepair = ask
	if err := bulk.Check(*b); err != nil {
		return nil, err
	}
	v := view()
	defer v.Close()
	if err := definitions.CheckKnown(v, []byte(b.Workflow)); err != nil {
		return nil, err
	}
	b.Number, b.Started = math.MaxUint64, time.Unix(0, v.Stamp)
	if b.Cutoff == (run.BulkCutoff{}) || b.Cutoff.Stamp > v.Stamp {
		b.Cutoff = run.BulkCutoff{Stamp: v.Stamp, Position: v.Journal().Last()}
	}
	return b, nil
}

// unfinishedIn counts the runs that have left each kind of work undone. All runs of a group have left the same work.
func unfinishedIn(view func() *core.View, groups [][]uint64) (list []run.Unfinished, _ error) {
	v := view()
	defer v.Close()
	counts := map[run.Unfinished]uint64{}
	for _, runs := range groups {
		left, err := rows.ParseUnfinished(v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, runs[len(runs)-1])))
		if err != nil {
			return nil, err
		}
		for _, u := range left {
			counts[run.Unfinished{Kind: u.Kind, Name: u.Name}] += uint64(len(runs))
		}
	}
	for u, runs := range counts {
		list = append(list, run.Unfinished{Kind: u.Kind, Name: u.Name, Count: runs})
	}
	slices.SortFunc(list, func(a, b run.Unfinished) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return list, nil
}

// previewRetries plans the retries of as many runs as previewTime allows.
func (e *Engine) previewRetries(ctx context.Context, view func() *core.View, runs []uint64, t *retryTally) error {
	patience, cancel := context.WithTimeout(ctx, previewTime)
	defer cancel()
	var group sync.WaitGroup
	for begin := range bulkAtOnce {
		group.Go(func() {
			for i := begin; i < len(runs) && patience.Err() == nil; i += bulkAtOnce {
				plan, err := e.planOneOfMany(patience, view, runs[i], t.accept)
				if patience.Err() == nil { // else the plan may lack the answer of a worker
					t.add(plan, err)
				}
			}
		})
	}
	group.Wait()
	t.sort()
	return ctx.Err()
}

// planOneOfMany plans the retry of a run as a bulk repair would make it.
func (e *Engine) planOneOfMany(ctx context.Context, view func() *core.View, number uint64, accept run.Risks) (Plan, error) {
	v := view()
	u, err := failures.UnresolvedOf(v, number)
	v.Close()
	switch {
	case err != nil:
		return Plan{}, err
	case u.State == "":
		return Plan{}, event.Errorf(event.CodeCheckFailed, "a run has just been repaired")
	case u.State == run.FailureRetrying:
		return Plan{Summary: repair.Summary{Steps: []repair.Step{{Name: u.Step}}}}, nil
	}
	return e.PlanRetry(ctx, view, Retry{Run: u.ID, Number: number, Preview: true, Accept: accept})
}

// retryTally sums the plans of many retries in a preview.
type retryTally struct {
	accept run.Risks

	mu      sync.Mutex
	preview *run.BulkPreview
}

func (t *retryTally) add(plan Plan, refusal error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.preview
	p.Checked++
	switch {
	case refusal != nil:
		p.Refused++
		p.Refusal = cmp.Or(p.Refusal, event.AsError(refusal).Message)
		return
	case len(plan.Pauses) > 0:
		p.Pausing++
		t.addPause(plan.Pauses[0])
		return
	case len(plan.Undecided) > 0:
		p.Refused++
		p.Refusal = cmp.Or(p.Refusal, plan.Undecided[0].Why)
		return
	case plan.Summary.StartsOver:
		p.StartingOver++
	default:
		p.Continuing++
	}
	if plan.Unchecked {
		p.Unchecked++
	}
	if plan.Summary.Compensated {
		p.Compensated++
	}
	for _, name := range plan.Summary.Compensations {
		if len(p.Compensations) < maxPreviewed && !slices.Contains(p.Compensations, name) {
			p.Compensations = append(p.Compensations, name)
		}
	}
	for _, step := range plan.Summary.Steps {
		t.addStep(step)
	}
	t.addRisks(plan.Risks)
}

// addPause counts a run in the group of the pauses that need the same answer, or else have the same reason.
func (t *retryTally) addPause(pause run.RepairPause) {
	p := t.preview
	i := slices.IndexFunc(p.Pauses, func(g run.BulkPause) bool {
		return g.Example.Advice() == pause.Advice() && (len(pause.OtherWork) > 0 || gist.Of(g.Example.Why) == gist.Of(pause.Why))
	})
	if i >= 0 {
		p.Pauses[i].Runs++
	} else if len(p.Pauses) < maxPreviewed {
		p.Pauses = append(p.Pauses, run.BulkPause{Example: pause, Runs: 1})
	}
}

func (t *retryTally) addStep(step repair.Step) {
	p := t.preview
	i := slices.IndexFunc(p.Steps, func(s run.RepeatedStep) bool { return s.Name == step.Name && s.NewID == step.NewID })
	if i >= 0 {
		p.Steps[i].Runs++
	} else if len(p.Steps) < maxPreviewed {
		p.Steps = append(p.Steps, run.RepeatedStep{Name: step.Name, NewID: step.NewID, Runs: 1})
	}
}

// addRisks counts one run for each kind among its risks.
func (t *retryTally) addRisks(risks []run.Risk) {
	p := t.preview
	var counted run.Risks
	for _, risk := range risks {
		if counted&risk.Kind != 0 {
			continue
		}
		counted |= risk.Kind
		if i := slices.IndexFunc(p.Risks, func(r run.BulkRisk) bool { return r.Example.Kind == risk.Kind }); i >= 0 {
			p.Risks[i].Runs++
		} else {
			p.Risks = append(p.Risks, run.BulkRisk{Example: risk, Runs: 1})
		}
	}
	if counted&^t.accept != 0 {
		p.Skipped++
	}
}

// sort puts the lists into an order that does not depend on the order of the plans.
func (t *retryTally) sort() {
	p := t.preview
	slices.Sort(p.Compensations)
	slices.SortFunc(p.Pauses, func(a, b run.BulkPause) int {
		return cmp.Or(cmp.Compare(b.Runs, a.Runs), cmp.Compare(a.Example.Advice(), b.Example.Advice()))
	})
	slices.SortFunc(p.Risks, func(a, b run.BulkRisk) int { return cmp.Compare(a.Example.Kind, b.Example.Kind) })
	slices.SortFunc(p.Steps, func(a, b run.RepeatedStep) int {
		switch {
		case a.NewID == b.NewID:
			return cmp.Or(cmp.Compare(b.Runs, a.Runs), cmp.Compare(a.Name, b.Name))
		case a.NewID:
			return -1
		}
		return 1
	})
}
