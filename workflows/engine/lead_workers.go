package engine

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
)

// ConnectedWorker is a worker as the leader sees it.
type ConnectedWorker struct {
	Name      string
	Joined    int64 // when the worker joined, in cluster time
	Workflows []run.Workflow
	Runs      int    // the number of runs in the worker's memory
	Slots     int    // how many steps the worker can execute at once; 0 if it has not said
	SDK       string // the SDK that the worker reports; see run.Worker
}

// ConnectedWorkers returns the workers, sorted by name and then by join time. Only the leader can answer.
//
// The callback selects workflows to hide. The result omits these workflows, their runs, and workers that have no other
// workflow.
func (e *Engine) ConnectedWorkers(hides func(workflow string) bool) (list []ConnectedWorker, _ error) {
	d, err := e.leader()
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for s := range d.sessions {
		visible := slices.DeleteFunc(slices.Clone(s.workflows), func(w run.Workflow) bool { return hides(w.Type) })
		if len(visible) > 0 {
			list = append(list, ConnectedWorker{s.name, s.joined, visible, s.countHeldLocked(visible), s.load.Slots, s.sdk})
		}
	}
	slices.SortFunc(list, func(a, b ConnectedWorker) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Joined, b.Joined))
	})
	return list, nil
}

// countHeldLocked counts the worker's runs that belong to the given subset of its workflows.
func (s *Session) countHeldLocked(of []run.Workflow) (runs int) {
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
