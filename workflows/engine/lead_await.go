package engine

import (
	"context"
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// waiting tracks the callers that wait for runs on this node. They wake when this node applies a commit, whether or
// not it is the leader.
type waiting struct {
	mu     sync.Mutex
	starts watchers // callers that wait for this node to apply a run's start
	ends   watchers // callers that wait for a run's end or for the answer to an update
}

// watchers maps a run number to the channels of the callers that wait for the run.
type watchers map[uint64][]chan struct{}

func (w *waiting) wake(notes []any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.starts)+len(w.ends) == 0 {
		return
	}
	for _, n := range notes {
		switch n := n.(type) {
		case note.Run:
			w.starts.close(n.Number)
		case note.End:
			w.ends.close(n.Number)
		case note.Update:
			w.ends.close(n.Number)
		}
	}
}

// replaced wakes every caller that waits for a run's end or an update's answer, after a snapshot has replaced the
// state. A snapshot produces no change notifications, so the callers must read the state again.
func (w *waiting) replaced(*core.View) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for number := range w.ends {
		w.ends.close(number)
	}
	return nil
}

func (w watchers) close(number uint64) {
	for _, c := range w[number] {
		close(c)
	}
	delete(w, number)
}

// watch returns a channel that is closed when a run ends or answers an update. Call the returned function
// to stop watching.
func (w *waiting) watch(number uint64) (changed <-chan struct{}, stop func()) {
	return w.add(&w.ends, number)
}

func (w *waiting) add(to *watchers, number uint64) (woken <-chan struct{}, stop func()) {
	c := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	if *to == nil {
		*to = watchers{}
	}
	(*to)[number] = append((*to)[number], c)
	return c, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		to.forget(number, c)
	}
}

func (w watchers) forget(number uint64, c chan struct{}) {
	list := w[number]
	for i := range list {
		if list[i] == c {
			list = append(list[:i:i], list[i+1:]...)
			break
		}
	}
	w[number] = list
	if len(list) == 0 {
		delete(w, number)
	}
}

// Viewer shows the state that a node has applied.
type Viewer interface{ View() *core.View }

// Outcome describes how a run ended. Status is workflows.Running if the run has not ended.
type Outcome struct {
	Number          uint64
	Status          run.Status
	Result, Failure []byte // the run's result or its error, as JSON
}

// AwaitStart waits until the run exists on this node, or until ctx ends. It reports whether the run exists.
func (e *Engine) AwaitStart(ctx context.Context, node Viewer, number uint64) bool {
	started, stop := e.waiting.add(&e.waiting.starts, number)
	defer stop()
	v := node.View()
	_, err := rows.ViewRun(v, number)
	v.Close()
	if err == nil {
		return true
	}
	select {
	case <-started:
		return true
	case <-ctx.Done():
		return false
	}
}

// Await waits for a run to end, and returns its outcome. If a new run takes over, as with continue-as-new, Await waits
// for the last successor. If ctx ends first, the outcome has the status workflows.Running.
func (e *Engine) Await(ctx context.Context, node Viewer, id string, number uint64) (Outcome, error) {
	for {
		o, next, changed, stop, err := e.look(node, id, number)
		switch {
		case err != nil || o.Status != run.Running && next == 0:
			stop()
			return o, err
		case next != 0:
			stop()
			number = next
			continue
		}
		number = o.Number
		select {
		case <-changed:
		case <-ctx.Done():
			stop()
			return o, nil
		}
	}
}

func (e *Engine) look(node Viewer, id string, number uint64) (o Outcome, next uint64, changed <-chan struct{}, stop func(), err error) {
	stop = func() {}
	if number != 0 {
		changed, stop = e.waiting.watch(number)
	}
	v := node.View()
	defer v.Close()
	r, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number})
	if event.CodeOf(err) == event.CodeNotFound {
		o, next, err = e.lookAtDeleted(v, id, number)
		return o, next, changed, stop, err
	}
	if err != nil {
		return o, 0, changed, stop, err
	}
	// The run was found by its id alone, so no watch was registered before the state was read. The caller must call
	// again with the run's number, or it could miss the run's end.
	if number == 0 {
		return Outcome{Number: r.Number, Status: run.Running}, r.Number, changed, stop, nil
	}
	o = Outcome{Number: r.Number, Status: rows.Statuses[r.Status]}
	if r.Status == rows.StatusRunning {
		return o, 0, changed, stop, nil
	}
	got, err := rows.OutcomeOf(v, r.Number)
	o.Result, o.Failure = got.Result, got.Failure
	return o, r.Next, changed, stop, err
}

// lookAtDeleted returns the outcome or the successor of a run that does not exist, or else not_found. A chain of runs
// may outlive the retention of its first run, whose number the starter still has.
func (e *Engine) lookAtDeleted(v *core.View, id string, number uint64) (o Outcome, next uint64, _ error) {
	if r, ok := e.expired.find(id, number); ok {
		return r.outcome, r.next, nil
	}
	last, err := AwaitedRun(v, id, number)
	return o, last.Number, err
}

// AwaitUpdate returns the answer to an update as soon as there is one, or the error of ctx. If the run hands over to a
// new run (continue-as-new) before it answers, AwaitUpdate waits for the new run's answer.
func (e *Engine) AwaitUpdate(ctx context.Context, node Viewer, number uint64, id string) (result, failure []byte, err error) {
	for {
		changed, stop := e.waiting.watch(number)
		u, next, err := updateOf(node, number, id)
		switch {
		case err != nil || u.Done:
			stop()
			return u.Result, u.Failure, err
		case next != 0:
			stop()
			number = next
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
			stop()
			return nil, nil, ctx.Err()
		}
	}
}

func updateOf(node Viewer, number uint64, id string) (u rows.Update, next uint64, err error) {
	v := node.View()
	defer v.Close()
	row, err := v.Get(rows.Table, rows.UpdateKey(number, []byte(id)))
	if err != nil {
		return u, 0, err
	}
	if row == nil {
		return u, 0, event.Errorf(event.CodeNotFound, "there is no update %s of run %d, or it is no longer known", id, number)
	}
	if u, err = rows.ParseUpdate(append([]byte(nil), row...)); err != nil || u.Done {
		return u, 0, err
	}
	r, err := rows.ViewRun(v, number)
	if err != nil {
		return u, 0, err
	}
	if r.Status == rows.StatusContinued {
		next = r.Next
	}
	return u, next, nil
}
