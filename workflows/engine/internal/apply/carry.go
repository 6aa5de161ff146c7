package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A run that continues as new takes the signals along that its code did not receive. They
// stand in its history, which apply does not read, and only its worker knows which they
// are. The first of them go with the end (EndRun.signals), into the first event of the run
// that is to come. The others go ahead of it, by advances, straight into that run's inbox: so
// the commit that continues moves none of them, however many there are.
//
// The signals that went ahead are void if the run ends otherwise, or another worker begins anew.
// They are nobody's then, and a timer removes them.

// maxVoided and maxVoidedBytes limit the void signals that are removed in one transaction.
const (
	maxVoided      = 1000
	maxVoidedBytes = 4 << 20
)

// carry lets signals go ahead of a run's end, behind those that did.
func (x *execution) carry(r *rows.Run, signals []runop.Signal, from uint64) error {
	c, err := rows.CarryOf(x.tx, r)
	switch {
	case err != nil:
		return err
	case r.Status != rows.StatusRunning:
		return event.Errorf(event.CodeInvalid, "carry: run %s ends in the same advance", r.Name())
	case from == 0:
		x.void(c)
		c = rows.Carry{Heir: x.tx.Incarnation()}
	case from != c.Signals:
		return event.Errorf(event.CodeInvalid, "carry_from: %d signals of run %s went ahead, not %d", c.Signals, r.Name(), from)
	}
	for i := range signals {
		e := rows.Entry{Mail: true, Carried: true, Time: rows.Now(x.tx), Kind: []byte(workflows.KindSignal), Data: runop.SignalData(&signals[i])}
		c.Signals++
		c.Bytes += uint64(len(e.Data))
		x.tx.Put(rows.PairKey(rows.KindEntry, c.Heir, c.Signals), e.Append(nil))
	}
	x.tx.Put(rows.NumberKey(rows.KindCarry, r.Number), c.Append(nil))
	return nil
}

// carryTo puts a signal of the run before into the inbox of one that begins.
func carryTo(tx *core.Tx, next *rows.Run, s *runop.Signal) {
	data := runop.SignalData(s)
	next.Unreceived++
	next.UnreceivedBytes += uint64(len(data))
	rows.Enter(tx, next, rows.Entry{Actor: s.Actor, Mail: true, Carried: true, Kind: []byte(workflows.KindSignal), Data: data})
}

// endCarry returns the signals that went ahead of a run's end, if they go on: the end says how
// many they are, and 0 makes them void.
func (x *execution) endCarry(r *rows.Run, signals uint64) (rows.Carry, error) {
	c, err := rows.CarryOf(x.tx, r)
	if err != nil {
		return rows.Carry{}, err
	}
	if signals != 0 && signals != c.Signals {
		return rows.Carry{}, event.Errorf(event.CodeInvalid, "carried: %d signals of run %s went ahead, not %d", c.Signals, r.Name(), signals)
	}
	if c.Heir != 0 {
		x.tx.Delete(rows.NumberKey(rows.KindCarry, r.Number))
	}
	if signals == 0 {
		x.void(c)
		c = rows.Carry{}
	}
	return c, nil
}

// void has a timer remove the signals that went ahead, if any did.
func (x *execution) void(c rows.Carry) {
	if c.Heir != 0 {
		x.timers.Set(rows.Now(x.tx), runtimers.Void, c.Heir, 0)
	}
}

// removeVoid removes the inbox of a run that never came.
func (x *execution) removeVoid(number uint64) error {
	keys, more, err := voided(x.tx, number)
	if err != nil {
		return err
	}
	for _, key := range keys {
		x.tx.Delete(key)
	}
	if more {
		x.timers.Set(rows.Now(x.tx), runtimers.Void, number, 0)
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
