package workflowstest

import (
	"context"
	"encoding/json"
	"uuid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// Signal sends a signal; its input is encoded as JSON.
func (c *Cluster) Signal(id, name string, input any) error {
	text, err := encodeJSON("input", input)
	if err != nil {
		return err
	}
	return c.SignalRun(context.Background(), workflows.RunID{ID: id}, workflows.Signal{Name: name, Input: []byte(text)})
}

// Cancel asks a run to end. A run that still waits for its start delay ends at once.
func (c *Cluster) Cancel(id, reason string) error {
	_, err := c.execute(context.Background(), ops.CancelRun, &edriv1.CancelRun{Id: id, Reason: reason})
	return err
}

// Terminate ends a run.
func (c *Cluster) Terminate(id, reason string) error {
	_, err := c.execute(context.Background(), ops.TerminateRun, &edriv1.TerminateRun{Id: id, Reason: reason})
	return err
}

// Retry resumes a blocked run; steps without attempts left get new ones. For a failed run, Retry
// starts a new run that goes on as if the failed work had only taken longer.
func (c *Cluster) Retry(id string) error {
	v := c.state.View()
	defer v.Close()
	if r, err := engine.RunOf(v, id, 0); err != nil || r.Status == workflows.Running || r.Status == workflows.Completed {
		if err := engine.CheckResume(v, id, 0); err != nil {
			return err
		}
		_, err = c.execute(context.Background(), ops.RetryRun, &edriv1.RetryRun{Id: id})
		return err
	}
	return c.RetryFailed(id, nil, nil)
}

// RetryFailed is like Retry, and also decides about work that may already have taken effect, such as an
// at-most-once step. The run may be failed or blocked.
//
// Name the work by a step's name or a child's ID. Work in the list (repeat) runs again. Work in the map (results)
// does not run again, and gets the given JSON as its result.
func (c *Cluster) RetryFailed(id string, repeat []string, results map[string]string) error {
	next, err := c.repair(func() (engine.Plan, error) {
		return c.engine.PlanRetry(context.Background(), c.state.View, engine.Retry{Run: id, Repeat: repeat, Results: results})
	})
	if next == 0 && err == nil {
		_, err = c.execute(context.Background(), ops.RetryRun, &edriv1.RetryRun{Id: id})
	}
	return err
}

// repair executes a retry or a reset, and returns the new run's number. It returns 0 if the run is only blocked,
// and so needs no new run.
func (c *Cluster) repair(plan func() (engine.Plan, error)) (uint64, error) {
	for {
		p, err := plan()
		if err != nil {
			return 0, err
		}
		op, err := p.Op()
		if op == nil || err != nil {
			return 0, err
		}
		r, err := c.commit(context.Background(), wire.AppendOp(nil, ops.ResetRun, op, nil))
		if event.CodeOf(err) != event.CodeRevisionConflict { // after a conflict, plan again: a run has advanced
			return r.Run, err
		}
	}
}

// CompleteStep gives an open step its result, encoded as JSON, and ends any running attempt. If
// result is a *workflows.Error, the step fails with it. seq is the step's sequence number. It may
// be 0 if only one step with that name is open.
func (c *Cluster) CompleteStep(ctx context.Context, id, step string, seq uint64, result any) error {
	m := &edriv1.CompleteStep{Id: id, Step: step, Seq: seq}
	var err error
	switch result := result.(type) {
	case *workflows.Error:
		m.Error, err = encodeJSON("error", result)
	case nil:
		m.Result = "null"
	default:
		m.Result, err = encodeJSON("result", result)
	}
	if err != nil {
		return err
	}
	return c.complete(ctx, m)
}

func (c *Cluster) complete(ctx context.Context, m *edriv1.CompleteStep) error {
	for seq := m.Seq; ; {
		found, err := c.engine.FindStep(ctx, engine.StepToComplete{Run: m.Id, Name: m.Step, Seq: seq, Result: []byte(m.Result)})
		if err != nil {
			return err
		}
		m.Number, m.Seq, m.Through = found.Number, found.Seq, uint64(found.Through)
		_, err = c.execute(ctx, ops.CompleteStep, m)
		if event.CodeOf(err) != event.CodeRevisionConflict { // after a conflict, try again: the run has advanced
			return err
		}
	}
}

// Resume resumes a blocked run, without giving its steps new attempts.
func (c *Cluster) Resume(id string) error {
	v := c.state.View()
	defer v.Close()
	if err := engine.CheckResume(v, id, 0); err != nil {
		return err
	}
	_, err := c.execute(context.Background(), ops.PauseRun, &edriv1.PauseRun{Id: id})
	return err
}

// Reset replaces the latest run with the id by a new run, and returns the new number. The new run keeps the
// history up to and including the given revision, and receives later signals again. A revision at which the
// workflow's code has ended is invalid. Reset accepts all risks, and also repeats at-most-once steps.
func (c *Cluster) Reset(id string, revision event.Revision) (number uint64, err error) {
	return c.repair(func() (engine.Plan, error) {
		ask := engine.Reset{Run: id, Revision: revision, Accept: workflows.AllRisks}
		v := c.state.View()
		defer v.Close()
		plan, err := ask.Plan(v)
		if err != nil || len(plan.Undecided) == 0 {
			return plan, err
		}
		for _, u := range plan.Undecided {
			ask.Repeat = append(ask.Repeat, u.Name)
		}
		return ask.Plan(v)
	})
}

// Update sends an update and waits for its result.
func (c *Cluster) Update(ctx context.Context, id, name string, input any) (json.RawMessage, error) {
	text, err := encodeJSON("input", input)
	if err != nil {
		return nil, err
	}
	return c.UpdateRun(ctx, workflows.RunID{ID: id}, "", name, []byte(text))
}

// Query asks about a run, which may have ended.
func (c *Cluster) Query(ctx context.Context, id, name string, input any) (json.RawMessage, error) {
	text, err := encodeJSON("input", input)
	if err != nil {
		return nil, err
	}
	return c.query(ctx, workflows.RunID{ID: id}, name, []byte(text))
}

func (c *Cluster) query(ctx context.Context, run workflows.RunID, name string, input []byte) ([]byte, error) {
	if run.Number != 0 {
		v := c.node.View()
		last, err := engine.LastSuccessor(v, run.ID, run.Number)
		v.Close()
		if err != nil {
			return nil, err
		}
		run.Number = last
	}
	result, failure, err := c.engine.Query(ctx, run.ID, run.Number, name, input)
	if err == nil && failure != nil {
		err = failure
	}
	return result, err
}

func newID() string { return uuid.NewV7().String() }
