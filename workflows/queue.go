package workflows

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// Queue limits runs or steps in the whole cluster. Work needs a permit from its queue: see Options.Queue and
// StepOptions.Queue. docs/guides/workflows/queues.md is the guide.
type Queue = run.Queue

// NewQueue declares a queue. Runner.Run applies the limits of all queues that the program has declared by then, except
// for limits that an operator has set.
func NewQueue(name string, limits Limits) *Queue {
	q := run.NewQueue(name, limits)
	if limits != (Limits{}) {
		programQueues.Store(name, q)
	}
	return q
}

// Limits say how many permits a queue grants. A permit allows one run, or one attempt of a step, to
// execute. 0 means no limit, or the default.
type Limits = run.Limits

// KeyLimits are the settings of one key in a queue. 0 means the same as for other keys.
type KeyLimits = run.KeyLimits

// NoLimit removes a setting when you change Limits or KeyLimits. In such a change, 0 keeps the current value.
const NoLimit = run.NoLimit

// QueueStatus is the current state of a queue.
type QueueStatus = run.QueueStatus

// KeyStatus is the current state of one key in a queue.
type KeyStatus = run.KeyStatus

// Permit is a queue's permission to execute, which a run or a step holds or waits for.
type Permit = run.Permit

// programQueues has the latest queue of each name that NewQueue has made. A runner cannot find the queues of steps in
// another way, because it learns of a step only when a workflow calls it.
var programQueues sync.Map

// queueDeclarer is a Cluster that can apply the limits of the code.
type queueDeclarer interface {
	DeclareQueue(ctx context.Context, q *Queue) error
}

// declareQueues applies the limits of the program's queues. It skips the queues that the worker may not use, because
// a shared package may define the queues of other services too.
func (r *Runner) declareQueues(ctx context.Context, c Cluster) error {
	if r.defs[0].Worker != nil {
		return nil // an SDK in another language declares its queues itself
	}
	queues := r.limitedQueues()
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		declarer, ok := c.(queueDeclarer)
		if !ok {
			return event.Errorf(event.CodeInvalid, "declare queue %s: the cluster, a %T, lacks the method DeclareQueue of client.Client", name, c)
		}
		if err := declarer.DeclareQueue(ctx, queues[name]); err != nil && event.CodeOf(err) != event.CodeDenied {
			return fmt.Errorf("declare queue %s: %w", name, err)
		}
	}
	return nil
}

// limitedQueues returns the program's queues by name. A queue without any limit is left out: its code only names it.
func (r *Runner) limitedQueues() map[string]*Queue {
	queues := map[string]*Queue{}
	for name, q := range programQueues.Range {
		queues[name.(string)] = q.(*Queue)
	}
	for _, d := range r.defs { // the newest version comes last
		if q := d.Options.Queue; q != nil && q.Limits() != (Limits{}) {
			queues[q.Name()] = q
		}
	}
	return queues
}
