package engine

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
)

// An entry of the inbox becomes an event in a commit of the run's worker. So the entry keeps who has sent it.

// deliverFrom is deliver for an entry that somebody has asked for.
func (w *work) deliverFrom(actor string, r *run, kind string, data []byte) {
	w.enter(r, entry{actor: actor, kind: []byte(kind), data: data})
}

// actorOf returns the actor of an entry's event. The worker never stands in for an unknown sender.
func (w *work) actorOf(e *entry) string {
	sent := e.actor != "" || e.mail
	switch string(e.kind) {
	case workflows.KindCancelRequested, workflows.KindRetryRequested, workflows.KindStepResolved:
		sent = true
	}
	if sent {
		return e.actor
	}
	return w.tx.Principal()
}

// keepActor sets the field of a run's details that says who has paused or canceled the run.
func (w *work) keepActor(r *run, field func(*details) *string, actor string) error {
	if w.tx.Feature() < feature.NamedActs {
		return nil
	}
	d, err := w.details(r.number)
	if err != nil || *field(&d) == actor {
		return err
	}
	*field(&d) = actor
	w.tx.Put(numberKey(kindDetails, r.number), d.append(nil))
	return nil
}

// cancelForParent cancels a child. If somebody has canceled its parent, it names that person and not the worker.
func (w *work) cancelForParent(parent uint64, child *run, reason []byte) error {
	d, err := w.details(parent)
	if err != nil {
		return err
	}
	return w.cancelAs(cmp.Or(d.canceledBy, w.tx.Actor()), child, reason)
}

func pausedBy(d *details) *string   { return &d.pausedBy }
func canceledBy(d *details) *string { return &d.canceledBy }

func actOnQueue(done string, name []byte) core.Act {
	return core.Act{Done: done, Kind: "queue", Name: string(name)}
}

func deletionOfRun(o noteOp) core.Act {
	name := string(o.id)
	if o.number != 0 {
		name = fmt.Sprintf("%s/%d", o.id, o.number)
	}
	return core.Act{Done: "deleted", Kind: "run", Name: name}
}
