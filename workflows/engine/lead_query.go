package engine

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// query is a workflow query that was sent to a worker and awaits its answer.
type query struct {
	id uint64
	// These numbers identify the run, its last commit of progress, and the last input (such as a signal) that the
	// answer must reflect.
	run, advance, through uint64
	session               *Session
	done                  chan answer // buffered, with capacity 1
}

type answer struct {
	result  []byte
	failure *run.Error
	err     error
}

// Query sends a query to a run's code. It uses the worker that holds the run, or else another worker with the run's
// version. The node must be the leader. The caller must first wait until the node has applied all commits that the
// answer should reflect.
func (e *Engine) Query(ctx context.Context, id string, number uint64, name string, input []byte) ([]byte, *run.Error, error) {
	d := e.leading.Load()
	if d == nil {
		return nil, nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	// Validate the query here, because it shares the worker's connection with other messages.
	err := event.CheckName("query", name)
	if err == nil {
		err = check.JSON("input of query "+name, input)
	}
	if err != nil {
		return nil, nil, err
	}
	t, through := rows.Target{ID: []byte(id), Number: number}, uint64(math.MaxUint64)
	if err := d.awaitHeldMail(ctx, t); err != nil {
		return nil, nil, err
	}
	for {
		q, err := d.ask(t, name, input, through)
		if err != nil {
			return nil, nil, err
		}
		a := d.awaitAnswer(ctx, q)
		if a.failure == nil || a.failure.Type != replayrules.TooEarly {
			return a.result, a.failure, a.err
		}
		// Ask again, but leave out the inputs that arrived after the first try. Otherwise a steady flow of signals
		// would keep the query waiting.
		t.Number, through = q.run, q.through
		if err := d.awaitAdvance(ctx, t, q.advance); err != nil {
			return nil, nil, err
		}
	}
}

func (d *dispatcher) awaitAnswer(ctx context.Context, q *query) answer {
	select {
	case a := <-q.done:
		return a
	case <-ctx.Done():
		d.mu.Lock()
		delete(d.queries, q.id)
		d.mu.Unlock()
		return answer{err: ctx.Err()}
	}
}

// awaitAdvance waits until a run's worker commits further progress, and gives up after about four seconds.
func (d *dispatcher) awaitAdvance(ctx context.Context, t rows.Target, after uint64) error {
	for wait := time.Millisecond; wait < time.Second; wait += wait / 4 {
		v := d.node.View()
		r, err := rows.FindRun(v, t)
		v.Close()
		if err != nil || r.Advance > after {
			return err
		}
		if timing.Sleep(ctx, wait) != nil {
			return ctx.Err()
		}
	}
	return event.Errorf(event.CodeUnavailable, "the answer depends on the time at which run %s goes on, and it has not yet; see 'edri workflow show'", t.ID)
}

// ask sends a query to a worker. It includes the run's unread inputs, such as signals, up to the given input number.
func (d *dispatcher) ask(t rows.Target, name string, input []byte, through uint64) (*query, error) {
	v := d.node.View()
	defer v.Close()
	r, err := rows.FindRun(v, t)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, event.Errorf(event.CodeNotLeader, "this node no longer leads")
	}
	s := d.workerForQuery(r)
	if s == nil {
		return nil, event.Errorf(event.CodeUnavailable, "no worker of workflow %s, version %d, is there to ask", r.Type, r.Version)
	}
	entries, err := rows.EntriesOf(v, r.Number, r.Read+1)
	if err != nil {
		return nil, err
	}
	entries = firstEntries(slices.DeleteFunc(entries, func(e run.Entry) bool { return e.Number > through }))
	d.asked++
	q := &query{id: d.asked, run: r.Number, advance: r.Advance, through: min(through, r.Last), session: s, done: make(chan answer, 1)}
	d.queries[d.asked] = q
	state := stateOf(r)
	state.Feature = v.Feature
	s.tell(run.Message{Query: &run.Query{ID: d.asked, Run: state, Name: name, Input: input, Entries: entries}})
	return q, nil
}

// awaitHeldMail waits until a run has no held signal or update. The query's caller may have sent it, and the answer must
// not show it before the events that the run has yet to get.
func (d *dispatcher) awaitHeldMail(ctx context.Context, t rows.Target) error {
	for {
		v := d.node.View()
		r, err := rows.FindRun(v, t)
		held := false
		if err == nil {
			held, err = holdsMail(v, r.Number)
		}
		v.Close()
		if !held || err != nil {
			return err
		}
		if err := d.awaitAdvance(ctx, t, r.Advance); err != nil {
			return err
		}
	}
}

// maxQueryEntryBytes limits the size of a run's unread inputs, such as signals, that are sent with a query. Workers do
// not accept much larger messages.
const maxQueryEntryBytes = 512 << 10

// firstEntries returns as many of a run's first inputs as fit in maxQueryEntryBytes, but always at least
// one if there is any.
func firstEntries(entries []run.Entry) []run.Entry {
	bytes := 0
	for i := range entries {
		bytes += len(entries[i].Data)
		if i > 0 && bytes > maxQueryEntryBytes {
			return entries[:i]
		}
	}
	return entries
}

// workerForQuery returns a worker that can answer a query about the run, or nil if there is none.
func (d *dispatcher) workerForQuery(r *rows.Run) *Session {
	if t := d.tasks[r.Number]; t != nil && t.holder != nil {
		return t.holder
	}
	q := d.queues[run.Workflow{Type: string(r.Type), Version: r.Version}]
	if q == nil || len(q.workers) == 0 {
		return nil
	}
	s := q.workers[0]
	q.workers = append(q.workers[1:len(q.workers):len(q.workers)], s)
	return s
}

// Holder returns the name of the worker that holds a run. It returns "" if no worker holds the run, or if this node
// is not the leader.
func (e *Engine) Holder(number uint64) string {
	d := e.leading.Load()
	if d == nil {
		return ""
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if t := d.tasks[number]; t != nil && t.holder != nil {
		return t.holder.name
	}
	return ""
}

// Workers returns how many workers have a workflow's code. The second result is true only if this node is the leader
// and has loaded the runs.
func (e *Engine) Workers(of run.Workflow) (n int, known bool) {
	d := e.leading.Load()
	if d == nil {
		return 0, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if q := d.queues[of]; q != nil {
		n = len(q.workers)
	}
	return n, d.loaded.Load()
}
