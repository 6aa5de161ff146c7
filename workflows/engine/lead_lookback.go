package engine

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// lookBack searches the journal for past events that runs wait for, until ctx ends. It sleeps at least half of the
// time, because the journal may be long and the leader has other work.
func (d *dispatcher) lookBack(ctx context.Context) error {
	var next []byte // the row key of the next wait for an event that must be examined
	for ctx.Err() == nil {
		began := time.Now()
		found, last, err := d.look(next)
		if err != nil {
			return err
		}
		next = last
		if len(found) == 0 {
			select {
			case <-d.looks:
			case <-ctx.Done():
			}
			continue
		}
		worked := time.Since(began)
		if !d.propose(ctx, found) {
			worked = max(worked, tick) // a commit has failed, so pause before the next try
		}
		_ = timing.Sleep(ctx, worked)
	}
	return nil
}

// LookBack searches the journal for past events that runs wait for. It handles one batch of these waits, and reports
// whether more may remain. The operations that it enqueues must be applied before the next call.
func (l *Leader) LookBack() (more bool, err error) {
	select {
	case <-l.looks:
		l.behind = true
	default:
	}
	if !l.behind {
		return false, nil
	}
	found, last, err := l.look(l.lookFrom)
	for i := range found {
		l.node.Enqueue(ops.Looked, found[i].Encode(), func(*event.Error) {})
	}
	l.lookFrom, l.behind = last, len(found) > 0
	return l.behind, err
}

// releaseInputs lets a run's worker get the run's held inputs. If the commit fails, the worker's next strict commit
// asks for it again.
func (d *dispatcher) releaseInputs(number uint64, then func()) {
	release := waits.Finding{Number: number}
	d.node.Enqueue(ops.Looked, release.Encode(), func(*event.Error) { then() })
}

// holdsMail reports whether a signal or an update is among a run's held inputs.
func holdsMail(v *core.View, number uint64) (bool, error) {
	held, err := rows.HeldEntriesOf(v, number)
	return slices.ContainsFunc(held, isMail), err
}

func isMail(e run.Entry) bool { return e.Kind == run.KindSignal || e.Kind == run.KindUpdate }

// propose commits the results of a search for past events that runs wait for, and reports whether all
// commits succeeded.
func (d *dispatcher) propose(ctx context.Context, found []waits.Finding) bool {
	answers := make(chan *event.Error, len(found))
	for i := range found {
		d.node.Enqueue(ops.Looked, found[i].Encode(), func(err *event.Error) { answers <- err })
	}
	all := true
	for range found {
		select {
		case err := <-answers:
			all = all && err == nil
		case <-ctx.Done():
			return false
		}
	}
	return all
}

// look searches the journal for past events that runs wait for. It handles one batch of these waits, starting at the
// given row key.
//
// It returns the search results, which are empty only if no wait needs a search. It also returns the key at which to
// continue, or nil after the last wait.
func (d *dispatcher) look(from []byte) (found []waits.Finding, last []byte, err error) {
	v := d.node.View()
	defer v.Close()
	if from != nil {
		found, last, err = d.searcher.LookFrom(v, from)
		if len(found) > 0 || err != nil {
			return found, last, err
		}
	}
	return d.searcher.LookFrom(v, nil)
}
