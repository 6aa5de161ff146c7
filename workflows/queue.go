package workflows

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
)

// Queue limits runs or steps in the whole cluster. Work needs a permit from its queue: see Options.Queue and
// StepOptions.Queue. docs/guides/workflows/queues.md is the guide.
type Queue struct {
	name   string
	limits Limits
}

// NewQueue declares a queue. Runner.Run applies the limits of all queues that the program has declared by then, except
// for limits that an operator has set.
func NewQueue(name string, limits Limits) *Queue {
	q := &Queue{name, limits}
	if limits != (Limits{}) {
		programQueues.Store(name, q)
	}
	return q
}

// Name returns the queue's name.
func (q *Queue) Name() string { return q.name }

// Limits returns the limits that the queue was declared with.
func (q *Queue) Limits() Limits { return q.limits }

// Limits say how many permits a queue grants. A permit allows one run, or one attempt of a step, to
// execute. 0 means no limit, or the default.
type Limits struct {
	// AtOnce and AtOncePerKey limit how many runs and steps execute at a time, in the whole queue and for each key.
	AtOnce, AtOncePerKey int
	// Rate and RatePerKey limit how many runs and steps may start in one period, in the whole queue and for each
	// key. Per is the period's length, 1 s by default. The starts are spread evenly over the period.
	Rate, RatePerKey int
	Per              time.Duration
	// MaxWaiting is how many runs and steps may wait; default 1,000,000. A further run or step fails with
	// quota_exceeded.
	MaxWaiting int
	// AlarmAfter is how long work may wait before the cluster raises an alarm; default 1 hour.
	AlarmAfter time.Duration
}

// KeyLimits are the settings of one key in a queue. 0 means the same as for other keys.
type KeyLimits struct {
	AtOnce, Rate int // the key's concurrency limit and rate limit
	// Weight is how many runs or steps the key may start in each turn, when several waiting keys take
	// turns. It is at most 1,000; default 1.
	Weight int
}

// NoLimit removes a setting when you change Limits or KeyLimits. In such a change, 0 keeps the current value.
const NoLimit = -1

const lowestPriority = 5

// QueueStatus is the current state of a queue.
type QueueStatus struct {
	Name   string
	Limits Limits
	Paused bool
	// Held counts the runs and steps that the queue currently permits to execute. Waiting counts the runs
	// and steps that wait for a permit. Suspended counts further work that waits until its run is resumed.
	Held, Waiting, Suspended uint64
	// Granted counts the permits to execute that the queue has granted since it was created.
	Granted uint64
	// Oldest is the time at which the longest current wait began. It is zero if nothing waits.
	Oldest time.Time
	Keys   []KeyStatus
	// PausedBy is the principal that paused the queue. It is empty if the caller had no name.
	PausedBy string
	// Overridden names the limits that an operator has set, such as "at_once". The code does not change them.
	Overridden []string
}

// Queue returns a Queue with the same name and limits. Unlike NewQueue, it does not declare the queue as the program's own.
func (s QueueStatus) Queue() *Queue { return &Queue{s.Name, s.Limits} }

// KeyStatus is the current state of one key in a queue.
type KeyStatus struct {
	Key           string // empty: work without a key
	Limits        KeyLimits
	Held, Waiting uint64
}

// Permit is a queue's permission to execute, which a run or a step holds or waits for.
type Permit struct {
	Queue, Key string
	Priority   int
	Seq        uint64    // the step's number, or 0 if the permit is for the run itself
	Since      time.Time // when the permit was asked for
	Held       bool
	// Why explains why the permit is not granted yet. It is empty for a caller who may not read the queue.
	Why string
}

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
	if r.defs[0].worker != nil {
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
		if q := d.options.Queue; q != nil && q.limits != (Limits{}) {
			queues[q.name] = q
		}
	}
	return queues
}
