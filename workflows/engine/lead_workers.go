package engine

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/workflows"
)

// ConnectedWorker is a worker as the leader sees it.
type ConnectedWorker struct {
	Name      string
	Joined    int64 // by the cluster's time
	Workflows []workflows.Workflow
	Runs      int    // that it has in its memory
	Slots     int    // 0: it has not told them
	SDK       string // see workflows.Worker
}

// ConnectedWorkers returns the workers by name, and then by the time of joining. It leaves out the workflows that
// hides names, their runs, and workers that have no other workflow. Only the leader can answer.
func (e *Engine) ConnectedWorkers(hides func(workflow string) bool) (list []ConnectedWorker, _ error) {
	d, err := e.leader()
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for s := range d.sessions {
		visible := slices.DeleteFunc(slices.Clone(s.workflows), func(w workflows.Workflow) bool { return hides(w.Type) })
		if len(visible) > 0 {
			list = append(list, ConnectedWorker{s.name, s.joined, visible, s.countHeldLocked(visible), s.load.Slots, s.sdk})
		}
	}
	slices.SortFunc(list, func(a, b ConnectedWorker) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Joined, b.Joined))
	})
	return list, nil
}

// countHeldLocked counts the worker's runs of some of its workflows.
func (s *Session) countHeldLocked(of []workflows.Workflow) (runs int) {
	if len(of) == len(s.workflows) {
		return len(s.held)
	}
	for _, t := range s.held {
		if slices.Contains(of, t.of) {
			runs++
		}
	}
	return runs
}
