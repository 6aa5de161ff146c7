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
func deliverFrom(tx *core.Tx, actor string, r *run, kind string, data []byte) {
	enter(tx, r, entry{actor: actor, kind: []byte(kind), data: data})
}

// actorOf returns the actor of an entry's event. The worker never stands in for an unknown sender.
func actorOf(tx *core.Tx, e *entry) string {
	sent := e.actor != "" || e.mail
	switch string(e.kind) {
	case workflows.KindCancelRequested, workflows.KindRetryRequested, workflows.KindStepResolved:
		sent = true
	}
	if sent {
		return e.actor
	}
	return tx.Principal()
}

// keepActor sets the field of a run's details that says who has paused or canceled the run.
func keepActor(tx *core.Tx, r *run, field func(*details) *string, actor string) error {
	if tx.Feature() < feature.NamedActs {
		return nil
	}
	d, err := readDetails(tx, r.number)
	if err != nil || *field(&d) == actor {
		return err
	}
	*field(&d) = actor
	tx.Put(numberKey(kindDetails, r.number), d.append(nil))
	return nil
}

// cancelForParent cancels a child. If somebody has canceled its parent, it names that person and not the worker.
func (x *execution) cancelForParent(parent uint64, child *run, reason []byte) error {
	d, err := readDetails(x.tx, parent)
	if err != nil {
		return err
	}
	return x.cancelAs(cmp.Or(d.canceledBy, x.tx.Actor()), child, reason)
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
