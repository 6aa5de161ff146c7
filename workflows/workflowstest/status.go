package workflowstest

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// Result is the current or final state of a run.
type Result struct {
	Number   uint64
	Status   workflows.Status
	Result   json.RawMessage
	Err      *workflows.Error
	Blocked  *workflows.Block // nil: not blocked
	Advances uint64
}

// Look returns the state of the latest run with the id.
func (c *Cluster) Look(id string) (Result, error) { return c.look(workflows.RunID{ID: id}) }

func (c *Cluster) look(run workflows.RunID) (Result, error) {
	v := c.state.View()
	defer v.Close()
	r, err := engine.RunOf(v, run.ID, run.Number)
	if err != nil {
		return Result{}, err
	}
	d, err := engine.DetailsOf(v, r.Number, false)
	if err != nil {
		return Result{}, err
	}
	result := Result{Number: r.Number, Status: r.Status, Result: d.Result, Advances: r.Advance}
	if r.Paused {
		result.Blocked = c.lastPause(&r)
	}
	result.Err, err = runwire.ParseError(string(d.Failure))
	return result, err
}

// Wait waits until a run and all runs that continue it have ended. If retention has deleted the run, the Result
// lacks Advances.
func (c *Cluster) Wait(ctx context.Context, id string) (Result, error) {
	ended, err := c.await(ctx, workflows.RunID{ID: id})
	if err != nil {
		return Result{}, err
	}
	r, err := c.look(workflows.RunID{ID: id, Number: ended.Number})
	if event.CodeOf(err) == event.CodeNotFound {
		r = Result{Number: ended.Number, Status: ended.Status, Result: ended.Result}
		r.Err, err = runwire.ParseError(string(ended.Failure))
	}
	return r, err
}

func (c *Cluster) await(ctx context.Context, run workflows.RunID) (engine.Outcome, error) {
	o, err := c.engine.Await(ctx, c.node, run.ID, run.Number)
	if err == nil && o.Status == workflows.Running {
		err = ctx.Err()
	}
	return o, err
}

// Advances returns how many commits of progress the workers have made, for all runs together.
func (c *Cluster) Advances() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, advances := range c.advanced {
		n += int(advances)
	}
	return n
}

// Runs returns the numbers of all runs, and how many have ended, for checks at the end of a
// test.
func (c *Cluster) Runs() (numbers []uint64, ended int) {
	for _, r := range c.list() {
		numbers = append(numbers, r.Number)
		if r.Status != workflows.Running {
			ended++
		}
	}
	slices.Sort(numbers)
	return numbers, ended
}

// listed is a run with its details, which include its open operations.
type listed struct {
	engine.Run
	engine.Details
}

// list returns all runs.
func (c *Cluster) list() (all []listed) {
	v := c.state.View()
	defer v.Close()
	for cursor := ""; ; {
		page, more, err := engine.List(v, time.Now(), "", 1000, cursor)
		for i := range page {
			var d engine.Details
			if err == nil {
				d, err = engine.DetailsOf(v, page[i].Number, true)
			}
			all = append(all, listed{page[i].Run, d})
		}
		if err != nil {
			panic(err) // reading the in-memory state cannot fail
		}
		cursor = more
		if more == "" {
			return all
		}
	}
}

// isIdle reports whether every run has ended or waits for outside input. The caller must check that no step is running.
func (c *Cluster) isIdle() bool {
	for _, r := range c.list() {
		if r.Status != workflows.Running {
			continue
		}
		waits := r.Busy || r.Advance == 0 // the run needs a worker
		if waits && c.engine.Holder(r.Number) == "" || r.Unread > 0 || slices.ContainsFunc(r.Details.Open, comesByItself) {
			return false
		}
	}
	return true
}

// comesByItself reports whether an open operation ends without outside input, as a timer does.
func comesByItself(o engine.Open) bool {
	return o.Kind != engine.OpenEvent && o.Kind != engine.OpenChild
}
