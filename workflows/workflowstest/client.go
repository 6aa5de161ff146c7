package workflowstest

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/workflows"
)

var _ workflows.Client = (*Cluster)(nil)

// StartRun starts a run, as the client of a real cluster does.
func (c *Cluster) StartRun(ctx context.Context, s workflows.Start) (run workflows.RunID, byThis bool, err error) {
	s = c.named(s)
	if s.Conflict == workflows.ConflictUse {
		s.SameWorkflow = true
	}
	if s.Signal != nil {
		if err := lossless.Refusal(s.Signal.Input); err != nil {
			return workflows.RunID{ID: s.ID}, false, err
		}
	}
	m, err := runwire.StartMessage(s)
	if err != nil {
		return workflows.RunID{ID: s.ID}, false, err
	}
	c.mu.Lock()
	c.keepValuesLocked(s.Attributes)
	c.mu.Unlock()
	r, err := c.execute(ctx, ops.StartRun, m)
	return workflows.RunID{ID: s.ID, Number: r.Run}, r.Started, err
}

// WaitRun waits until a run and all runs that continue it have ended.
func (c *Cluster) WaitRun(ctx context.Context, run workflows.RunID) (workflows.RunOutcome, error) {
	o, err := c.await(ctx, run)
	if err != nil {
		return workflows.RunOutcome{}, err
	}
	failure, err := runwire.ParseError(string(o.Failure))
	return workflows.RunOutcome{
		Run: workflows.RunID{ID: run.ID, Number: o.Number}, Status: o.Status, Result: o.Result, Err: failure,
	}, err
}

// AnswerChanges says how runs treat unfinished calls that new code changes, like the method of package client.
func (c *Cluster) AnswerChanges(ctx context.Context, workflow string, deployWithin time.Duration, answers ...workflows.ChangeAnswer) error {
	_, err := c.execute(ctx, ops.AnswerChanges, runwire.AnswersMessage(workflow, deployWithin, answers))
	return err
}

// SignalRun sends a run a signal.
func (c *Cluster) SignalRun(ctx context.Context, run workflows.RunID, s workflows.Signal) error {
	if err := lossless.Refusal(s.Input); err != nil {
		return err
	}
	_, err := c.execute(ctx, ops.SignalRun, &edriv1.SignalRun{Id: run.ID, Number: run.Number, Signal: runwire.SignalMessage(&s), Follow: run.Number != 0})
	return err
}

// QueryRun sends a query to a run's code. It waits for a worker with that code until ctx ends.
func (c *Cluster) QueryRun(ctx context.Context, run workflows.RunID, name string, input []byte) ([]byte, error) {
	pauses := timing.Backoff{First: 10 * time.Millisecond, Max: time.Second}
	for {
		answer, err := c.query(ctx, run, name, input)
		if event.CodeOf(err) != event.CodeUnavailable || timing.Sleep(ctx, pauses.Next()) != nil {
			return answer, err
		}
	}
}

// UpdateRun asks a run's code to change something. Calls with the same id count as one update.
func (c *Cluster) UpdateRun(ctx context.Context, run workflows.RunID, id, name string, input []byte) ([]byte, error) {
	if id == "" {
		id = newID()
	}
	r, err := c.execute(ctx, ops.UpdateRun, &edriv1.UpdateRun{
		Id: run.ID, Number: run.Number, Follow: run.Number != 0, UpdateId: id, Name: name, Input: string(input),
		SameName: true,
	})
	if err != nil {
		return nil, err
	}
	result, text, err := c.engine.AwaitUpdate(ctx, c.node, r.Run, id)
	if err != nil {
		return nil, err
	}
	failure, err := runwire.ParseError(string(text))
	if err == nil && failure != nil {
		return nil, failure
	}
	return result, err
}
