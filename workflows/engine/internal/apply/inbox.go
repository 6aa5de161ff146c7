package apply

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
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
	if err := deliverMail(tx, tx.Actor(), r, run.KindSignal, data); err != nil {
		return err
	}
	return unread.KeepStart(tx, r, s.Name, start)
}

// deliverMail adds a signal, an update or a manually set step result to a run's pending inputs. It fails if too many
// are pending. It also refuses signals and updates if the history is too long.
func deliverMail(tx *core.Tx, actor string, r *rows.Run, kind string, data []byte) error {
	switch events := r.Events + r.Last - r.Read; {
	case events >= limits.MaxMailEvents && tx.Feature() >= feature.HistoryLimitsSignals && kind != run.KindStepResolved:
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
	r, err := x.runs.running(o.Target)
	if err != nil {
		return nil, err
	}
	return changed(r), sendSignal(x.tx, r, o.Signal, nil)
}

// lose executes lose_runs, which tells runs that their workers are gone. It skips runs that have committed progress
// since the leader noticed that the worker was gone.
func (x *execution) lose(list []runop.Lost) ([]byte, error) {
	for _, l := range list {
		r, err := x.runs.Run(l.Number)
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
		if err != nil || string(e.Kind) == run.KindWorkerLost {
			return err
		}
	}
	rows.Deliver(tx, r, run.KindWorkerLost, history.NoteData(nil, nil))
	return nil
}
