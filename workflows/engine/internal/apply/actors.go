package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// An input for a run, such as a signal, first waits as an entry in the run's inbox. The entry becomes a history event
// later, in a commit of the run's worker. So the entry must store who sent it.

// actorOf returns the author (actor) of the history event that records a run's input, such as a signal. If the input
// has an unknown sender, the result is empty, so that the worker does not appear as the sender.
func actorOf(tx *core.Tx, e *rows.Entry) string {
	sent := e.Actor != "" || e.Mail
	switch string(e.Kind) {
	case run.KindCancelRequested, run.KindRetryRequested, run.KindStepResolved:
		sent = true
	}
	if sent {
		return e.Actor
	}
	return tx.Principal()
}

// keepActor stores who has paused or canceled a run. The callback chooses the field of rows.Details that gets the name.
func keepActor(tx *core.Tx, r *rows.Run, field func(*rows.Details) *string, actor string) error {
	if tx.Feature() < feature.NamedActs {
		return nil
	}
	d, err := rows.ReadDetails(tx, r.Number)
	if err != nil || *field(&d) == actor {
		return err
	}
	*field(&d) = actor
	tx.Put(rows.NumberKey(rows.KindDetails, r.Number), d.Append(nil))
	return nil
}

func pausedBy(d *rows.Details) *string   { return &d.PausedBy }
func canceledBy(d *rows.Details) *string { return &d.CanceledBy }

func actOnQueue(done string, name []byte) core.Act {
	return core.Act{Done: done, Kind: "queue", Name: string(name)}
}

func deletionOfRun(o runop.WithNote) core.Act {
	name := string(o.ID)
	if o.Number != 0 {
		name = fmt.Sprintf("%s/%d", o.ID, o.Number)
	}
	return core.Act{Done: "deleted", Kind: "run", Name: name}
}
