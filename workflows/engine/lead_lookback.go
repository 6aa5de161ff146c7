package engine

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// lookBack looks for the events from before that runs wait for, until ctx ends. It does so at
// most half of the time: the journal may be long, and others need the leader too.
func (d *dispatcher) lookBack(ctx context.Context) error {
	var next []byte // key of the wait whose turn it is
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
			worked = max(worked, tick) // the cluster is busy
		}
		_ = timing.Sleep(ctx, worked)
	}
	return nil
}

// LookBack is a step of lookBack where operations are executed before the next step: it looks for
// some of the waits, and reports whether there may be more.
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

// propose has operations executed, and reports whether all were.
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

// look looks a while for some of the waits, from a key on. last is the key behind them; nil:
// there are no more. It finds nothing only if there is no wait at all.
func (d *dispatcher) look(from []byte) (found []waits.Finding, last []byte, err error) {
	v := d.node.View()
	defer v.Close()
	if from != nil {
		found, last, err = waits.LookFrom(v, from)
		if len(found) > 0 || err != nil {
			return found, last, err
		}
	}
	return waits.LookFrom(v, []byte{rows.KindLook})
}
