package apply

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
)

// sendSignal adds a signal to a run's pending inputs. It fails if the run has too many unread signals.
//
// If the signal came with a start operation, the last argument is that encoded operation, and otherwise nil. The
// operation is stored, so that it can be repeated if the run never reads the signal (see unread.KeepStart).
func sendSignal(tx *core.Tx, r *rows.Run, s *runop.Signal, start []byte) error {
	data := runop.SignalData(s)
	signals, bytes := r.Mail+r.Unreceived, r.MailBytes+r.UnreceivedBytes
	switch {
	case signals >= limits.MaxUnreceived:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has %d signals and updates that its code has not received, the most there may be", r.Name(), signals)
	case bytes+uint64(len(data)) > limits.MaxUnreceivedBytes:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has signals and updates of %d bytes that its code has not received; %d more would be above %d", r.Name(), bytes, len(data), limits.MaxUnreceivedBytes)
	}
	if err := deliverMail(tx, tx.Actor(), r, workflows.KindSignal, data); err != nil {
		return err
	}
	return unread.KeepStart(tx, r, s.Name, start)
}

// deliverMail adds a signal, an update or a manually set step result to a run's pending inputs. It fails if too many
// are pending. It also refuses signals and updates if the history is too long.
func deliverMail(tx *core.Tx, actor string, r *rows.Run, kind string, data []byte) error {
	switch events := r.Events + r.Last - r.Read; {
	case events >= limits.MaxMailEvents && tx.Feature() >= feature.HistoryLimitsSignals && kind != workflows.KindStepResolved:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has a history of %d events, and takes no signals and updates from %d on: let it continue as new", r.Name(), events, limits.MaxMailEvents)
	case r.Mail >= limits.MaxMail:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has %d signals and updates that it has not taken, the most there may be", r.Name(), r.Mail)
	case r.MailBytes+uint64(len(data)) > limits.MaxMailBytes:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has signals and updates of %d bytes that it has not taken; %d more would be above %d", r.Name(), r.MailBytes, len(data), limits.MaxMailBytes)
	}
	r.Mail++
	r.MailBytes += uint64(len(data))
	rows.Enter(tx, r, rows.Entry{Actor: actor, Mail: true, Kind: []byte(kind), Data: data})
	return nil
}

// signal executes the operation signal_run.
func (x *execution) signal(o runop.SignalRun) ([]byte, error) {
	r, err := x.running(o.Target)
	if err != nil {
		return nil, err
	}
	return changed(r), sendSignal(x.tx, r, o.Signal, nil)
}

// update executes update_run. If the run or a predecessor has already received an update with this id, nothing changes.
func (x *execution) update(o runop.Update) ([]byte, error) {
	r, err := x.find(o.Target)
	if err != nil {
		return nil, err
	}
	key := rows.UpdateKey(r.Number, o.UpdateID)
	if row, err := x.tx.Get(key); row != nil || err != nil {
		return changed(r), cmp.Or(err, checkUpdateName(x.tx, r.Number, &o))
	}
	if number, err := answeredBefore(x.tx, r, o.UpdateID); number != 0 || err != nil {
		return changed(&rows.Run{Number: number}), cmp.Or(err, checkUpdateName(x.tx, number, &o))
	}
	if r, err = x.running(o.Target); err != nil {
		return nil, err
	}
	switch {
	case r.Updates >= limits.MaxUpdates:
		return nil, event.Errorf(event.CodeQuotaExceeded, "run %s has taken %d updates, the most there may be: let it continue as new", r.Name(), r.Updates)
	case r.Answers >= limits.MaxAnswerBytes:
		return nil, event.Errorf(event.CodeQuotaExceeded, "run %s keeps answers to updates of %d bytes, and takes no more from %d on: let it continue as new", r.Name(), r.Answers, limits.MaxAnswerBytes)
	}
	var data jsonwrite.Object
	data.Text("id", o.UpdateID).Text("name", o.Name).JSON("input", o.Input)
	if err := deliverMail(x.tx, x.tx.Actor(), r, workflows.KindUpdate, data.Done()); err != nil {
		return nil, err
	}
	openUpdate(x.tx, r, o.UpdateID, string(o.Name))
	return changed(r), nil
}

// checkUpdateName applies the option same_name to an update whose id a run has already received.
func checkUpdateName(tx *core.Tx, number uint64, o *runop.Update) error {
	row, err := tx.Get(rows.UpdateKey(number, o.UpdateID))
	if !o.SameName || row == nil || err != nil {
		return err
	}
	first, err := rows.ParseUpdate(row)
	if err != nil || first.Name == "" || first.Name == string(o.Name) {
		return err
	}
	return event.Errorf(event.CodeIDConflict, "update %s has the id %q, which belongs to the update %s: give each update its own id", o.Name, o.UpdateID, first.Name)
}

// openUpdate records that an update is waiting for its answer.
func openUpdate(tx *core.Tx, r *rows.Run, id []byte, name string) {
	if tx.Feature() < feature.UpdateNames {
		name = ""
	}
	r.Dirty = true
	r.Set(rows.FlagUpdated, true)
	r.Updates++
	tx.Put(rows.UpdateKey(r.Number, id), (&rows.Update{Name: name}).Append(nil))
}

// answerUpdate stores the answer to an update, unless the update is unknown or already has an answer.
func answerUpdate(tx *core.Tx, r *rows.Run, id []byte, o rows.Outcome) error {
	key := rows.UpdateKey(r.Number, id)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	u, err := rows.ParseUpdate(row)
	if err != nil || u.Done {
		return err
	}
	r.Dirty = true
	r.Answers += o.Size()
	tx.Put(key, (&rows.Update{Done: true, Name: u.Name, Outcome: o}).Append(nil))
	tx.Note(note.Update{Number: r.Number})
	return nil
}

// lose executes lose_runs, which tells runs that their workers are gone. It skips runs that have committed progress
// since the leader noticed that the worker was gone.
func (x *execution) lose(list []runop.Lost) ([]byte, error) {
	for _, l := range list {
		r, err := x.Run(l.Number)
		if err != nil {
			return nil, err
		}
		if r != nil && r.Status == rows.StatusRunning && r.Advance == l.Advance && r.Is(rows.FlagBusy) {
			if err := cmp.Or(deliverLoss(x.tx, r), x.permits.LosePermits(r)); err != nil {
				return nil, err
			}
			rows.Restamp(x.tx, r)
		}
	}
	return nil, nil
}

// deliverLoss tells a run that its worker is gone, by adding a "worker lost" notice to its pending inputs.
//
// It adds nothing if such a notice is still pending. A worker starts no step before it has read the notice, so no
// further step attempt can have been interrupted.
func deliverLoss(tx *core.Tx, r *rows.Run) error {
	for n := r.Last; n > r.Read && tx.Feature() >= feature.SuspectSteps; n-- {
		e, err := rows.ReadEntry(tx, rows.PairKey(rows.KindEntry, r.Number, n))
		if err != nil || string(e.Kind) == workflows.KindWorkerLost {
			return err
		}
	}
	rows.Deliver(tx, r, workflows.KindWorkerLost, history.NoteData(nil, nil))
	return nil
}
