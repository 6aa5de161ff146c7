package apply

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// pauser pauses runs, and lets them continue.
type pauser struct {
	tx      *core.Tx
	runs    *runCache
	permits *queues.Permits
}

func (x *execution) pauser() pauser { return pauser{x.tx, &x.runs, &x.permits} }

// pause executes the operation pause_run.
func (ps pauser) pause(o runop.Pause) ([]byte, error) {
	r, err := ps.runs.running(o.Target)
	if err != nil || r.Is(rows.FlagPaused) == o.Paused {
		return changed(r), err
	}
	kind := run.KindPaused
	if !o.Paused {
		kind = run.KindResumed
	}
	blocked := r.Is(rows.FlagBlocked)
	if o.Paused {
		if err := keepActor(ps.tx, r, pausedBy, ps.tx.Actor()); err != nil {
			return nil, err
		}
	}
	if err := ps.setPaused(r, kind, o.Paused, o.Note, nil); err != nil {
		return nil, err
	}
	if blocked && !o.Paused {
		// Tell the worker to retry. Otherwise a failed step that has paused the run would wait for ever.
		rows.DeliverFrom(ps.tx, ps.tx.Actor(), r, run.KindRetryRequested, history.NoteData(o.Note, nil))
	}
	return changed(r), nil
}

func (ps pauser) setPaused(r *rows.Run, kind string, paused bool, reason, details []byte) error {
	return ps.setPausedAs(ps.tx.Actor(), r, kind, paused, reason, details)
}

func (ps pauser) setPausedAs(actor string, r *rows.Run, kind string, paused bool, reason, details []byte) error {
	r.Set(rows.FlagPaused, paused)
	r.Set(rows.FlagBlocked, false)
	if err := setNote(ps.tx, r, reason); err != nil {
		return err
	}
	if !paused {
		if err := cmp.Or(keepActor(ps.tx, r, pausedBy, ""), ps.permits.ResumeClaims(r)); err != nil {
			return err
		}
	}
	return recordAs(ps.tx, actor, r, kind, rows.Now(ps.tx), history.NoteData(reason, details), nil)
}

// stopsSteps has the reasons for a pause after which the worker gives up the run, and interrupts its steps. After any
// other pause, the steps may finish.
var stopsSteps = []string{"divergence", "undecodable history", "invalid signal", "panic", "stuck"}

// freePermits is called when a worker pauses a run. The pause may last for days, so other runs get the permits that
// this run's steps cannot use. An interrupted step asks its queue again, as it does after the loss of a worker.
// That costs the step an attempt, so runs with older replay rules keep their permits.
func (ps pauser) freePermits(r *rows.Run, reason []byte) error {
	holds, err := ps.permits.WithdrawGrants(r)
	if err != nil || !holds || !slices.Contains(stopsSteps, string(reason)) {
		return err
	}
	return cmp.Or(deliverLoss(ps.tx, r), ps.permits.LosePermits(r))
}

// retry executes retry_run. It refuses a run that a person has paused, because that run has no failure to retry.
func (ps pauser) retry(o runop.RetryPaused) ([]byte, error) {
	r, err := ps.runs.running(o.Target)
	if err != nil {
		return nil, err
	}
	if !r.Is(rows.FlagPaused) {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s is not paused", r.Name())
	}
	if !r.Is(rows.FlagBlocked) {
		return nil, r.NeedsResume()
	}
	if err := ps.setPaused(r, run.KindResumed, false, o.Note, o.Details()); err != nil {
		return nil, err
	}
	rows.DeliverFrom(ps.tx, ps.tx.Actor(), r, run.KindRetryRequested, history.NoteData(o.Note, nil))
	return changed(r), auditRisks(ps.tx, r, o.Accepted()&run.RiskRepeat) // ending a pause has no other risk
}

// setNote stores the note that explains a run's state, such as the reason for a pause.
func setNote(tx *core.Tx, r *rows.Run, note []byte) error {
	d, err := rows.ReadDetails(tx, r.Number)
	if err != nil || string(d.Note) == string(note) {
		return err
	}
	d.Note = note
	tx.Put(rows.NumberKey(rows.KindDetails, r.Number), d.Append(nil))
	return nil
}
