package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A run may hand over to a new run (continue-as-new), which gets the signals that the code has not read yet. The worker
// must send these signals, because they are in the history, which the state machine cannot read.
//
// The first signals come with the end command (EndRun.Signals), and go into the new run's first event. The worker sends
// the rest ahead, in earlier commits, and they become pending inputs of the new run. So the final commit does not have
// to move them, however many there are.
//
// Signals that were sent ahead become void if the run ends in another way, or if another worker starts sending them
// again. Void signals belong to no run, and a timer deletes them.

// maxVoided and maxVoidedBytes limit how many void signals one transaction deletes. A signal is void if it was stored
// for a future run that will never start.
const (
	maxVoided      = 1000
	maxVoidedBytes = 4 << 20
)

// carrier sends inbox entries ahead to a future run, and deletes those that no run takes.
type carrier struct {
	tx     *core.Tx
	timers *runtimers.Timers
}

func (x *execution) carrier() carrier { return carrier{x.tx, &x.timers} }

// carry stores a batch of signals for the future run that will replace r (continue-as-new). The worker says how many
// signals it has sent in earlier batches (from). If that number is 0, any earlier signals are discarded.
func (cr carrier) carry(r *rows.Run, signals []runop.Signal, from uint64) error {
	c, err := rows.CarryOf(cr.tx, r)
	switch {
	case err != nil:
		return err
	case r.Status != rows.StatusRunning:
		return event.Errorf(event.CodeInvalid, "carry: run %s ends in the same advance", r.Name())
	case from == 0:
		cr.void(c)
		c = rows.Carry{Heir: cr.tx.Incarnation()}
	case from != c.Signals:
		return event.Errorf(event.CodeInvalid, "carry_from: %d signals of run %s went ahead, not %d", c.Signals, r.Name(), from)
	}
	for i := range signals {
		e := rows.Entry{Mail: true, Carried: true, Time: rows.Now(cr.tx), Kind: []byte(run.KindSignal), Data: runop.SignalData(&signals[i])}
		c.Signals++
		c.Bytes += uint64(len(e.Data))
		cr.tx.Put(rows.PairKey(rows.KindEntry, c.Heir, c.Signals), e.Append(nil))
	}
	cr.tx.Put(rows.NumberKey(rows.KindCarry, r.Number), c.Append(nil))
	return nil
}

// carryTo passes an unread signal of the previous run to the new run, as a pending input.
func carryTo(tx *core.Tx, next *rows.Run, s *runop.Signal) {
	data := runop.SignalData(s)
	next.Unreceived++
	next.UnreceivedBytes += uint64(len(data))
	rows.Enter(tx, next, rows.Entry{Actor: s.Actor, Mail: true, Carried: true, Kind: []byte(run.KindSignal), Data: data})
}

// endCarry returns the count and size of the signals that an ending run has already stored for its successor. The last
// argument is the count that the worker expects. If it is 0, the stored signals are discarded.
func (cr carrier) endCarry(r *rows.Run, signals uint64) (rows.Carry, error) {
	c, err := rows.CarryOf(cr.tx, r)
	if err != nil {
		return rows.Carry{}, err
	}
	if signals != 0 && signals != c.Signals {
		return rows.Carry{}, event.Errorf(event.CodeInvalid, "carried: %d signals of run %s went ahead, not %d", c.Signals, r.Name(), signals)
	}
	if c.Heir != 0 {
		cr.tx.Delete(rows.NumberKey(rows.KindCarry, r.Number))
	}
	if signals == 0 {
		cr.void(c)
		c = rows.Carry{}
	}
	return c, nil
}

// void sets a timer that deletes the signals that were stored for a future run, if there are any.
func (cr carrier) void(c rows.Carry) {
	if c.Heir != 0 {
		cr.timers.Set(rows.Now(cr.tx), runtimers.Void, c.Heir, 0)
	}
}

// removeVoid deletes one batch of the signals that were stored in advance for a run that never started.
func (cr carrier) removeVoid(number uint64) error {
	keys, more, err := voided(cr.tx, number)
	if err != nil {
		return err
	}
	for _, key := range keys {
		cr.tx.Delete(key)
	}
	if more {
		cr.timers.Set(rows.Now(cr.tx), runtimers.Void, number, 0)
	}
	return nil
}

func voided(tx *core.Tx, number uint64) (keys [][]byte, more bool, err error) {
	lo, hi := rows.PairsOf(rows.KindEntry, number)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for size := 0; it.Next(); size += len(it.Value()) {
		if len(keys) == maxVoided || size > maxVoidedBytes {
			return keys, true, nil
		}
		keys = append(keys, rows.Clone(it.Key()))
	}
	return keys, false, it.Err()
}
