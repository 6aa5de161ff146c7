package workflows

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/edri-io/edri/event"
)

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
