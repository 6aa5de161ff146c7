package apply

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// cancel executes the operation cancel_run.
func (x *execution) cancel(o runop.WithNote) ([]byte, error) {
	r, err := x.runs.running(o.Target)
	if err != nil {
		return nil, err
	}
	return changed(r), x.cancelRun(r, o.Note)
}

// cancelRun asks a run to end. A second request has no effect.
func (x *execution) cancelRun(r *rows.Run, reason []byte) error {
	return x.cancelAs(x.tx.Actor(), r, reason)
}

func (x *execution) cancelAs(actor string, r *rows.Run, reason []byte) error {
	switch {
	case isIdle(x.tx, r):
		return x.cancelIdle(actor, r, reason)
	case r.Is(rows.FlagCanceling):
		return nil
	}
	r.Set(rows.FlagCanceling, true)
	if err := rows.ReleaseAll(x.tx, r); err != nil { // otherwise an earlier event would begin a step after the cancel
		return err
	}
	rows.DeliverFrom(x.tx, actor, r, run.KindCancelRequested, history.NoteData(reason, nil))
	return keepActor(x.tx, r, canceledBy, actor)
}

// cancelForParent cancels a child run on behalf of its parent. If a person has canceled the parent, that person is
// recorded as the sender of the child's cancel, instead of the worker.
func (x *execution) cancelForParent(parent uint64, child *rows.Run, reason []byte) error {
	d, err := rows.ReadDetails(x.tx, parent)
	if err != nil {
		return err
	}
	return x.cancelAs(cmp.Or(d.CanceledBy, x.tx.Actor()), child, reason)
}
