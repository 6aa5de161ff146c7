package engine

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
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

// carry describes the signals that went ahead of a run's end: version | BE8 number of the run to
// come | uvarints: signals, their bytes.
type carry struct {
	heir, signals, bytes uint64
}

func (c *carry) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, rowVersion), c.heir)
	return binary.AppendUvarint(binary.AppendUvarint(dst, c.signals), c.bytes)
}

func parseCarry(row []byte) (carry, error) {
	if row == nil {
		return carry{}, nil // nothing did
	}
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	c := carry{heir: b.BE8(), signals: b.Uvarint(), bytes: b.Uvarint()}
	return c, b.Done(errRow, "carry of a run")
}

func carryOf(tx *core.Tx, r *run) (carry, error) {
	row, err := tx.Get(numberKey(kindCarry, r.number))
	if err != nil {
		return carry{}, err
	}
	return parseCarry(row)
}

// carry lets signals go ahead of a run's end, behind those that did.
func (x *execution) carry(r *run, signals []signal, from uint64) error {
	c, err := carryOf(x.tx, r)
	switch {
	case err != nil:
		return err
	case r.status != statusRunning:
		return event.Errorf(event.CodeInvalid, "carry: run %s ends in the same advance", r.name())
	case from == 0:
		x.void(c)
		c = carry{heir: x.tx.Incarnation()}
	case from != c.signals:
		return event.Errorf(event.CodeInvalid, "carry_from: %d signals of run %s went ahead, not %d", c.signals, r.name(), from)
	}
	for i := range signals {
		e := entry{mail: true, carried: true, time: entryTime(x.tx), kind: []byte(workflows.KindSignal), data: signalData(&signals[i])}
		c.signals++
		c.bytes += uint64(len(e.data))
		x.tx.Put(pairKey(kindEntry, c.heir, c.signals), e.append(nil))
	}
	x.tx.Put(numberKey(kindCarry, r.number), c.append(nil))
	return nil
}

// carryTo puts a signal of the run before into the inbox of one that begins.
func carryTo(tx *core.Tx, next *run, s *signal) {
	data := signalData(s)
	next.unreceived++
	next.unreceivedBytes += uint64(len(data))
	enter(tx, next, entry{actor: s.actor, mail: true, carried: true, kind: []byte(workflows.KindSignal), data: data})
}

// endCarry returns the signals that went ahead of a run's end, if they go on: the end says how
// many they are, and 0 makes them void.
func (x *execution) endCarry(r *run, signals uint64) (carry, error) {
	c, err := carryOf(x.tx, r)
	if err != nil {
		return carry{}, err
	}
	if signals != 0 && signals != c.signals {
		return carry{}, event.Errorf(event.CodeInvalid, "carried: %d signals of run %s went ahead, not %d", c.signals, r.name(), signals)
	}
	if c.heir != 0 {
		x.tx.Delete(numberKey(kindCarry, r.number))
	}
	if signals == 0 {
		x.void(c)
		c = carry{}
	}
	return c, nil
}

// void has a timer remove the signals that went ahead, if any did.
func (x *execution) void(c carry) {
	if c.heir != 0 {
		x.timers.setTimer(entryTime(x.tx), timerVoid, c.heir, 0)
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
		x.timers.setTimer(entryTime(x.tx), timerVoid, number, 0)
	}
	return nil
}

func voided(tx *core.Tx, number uint64) (keys [][]byte, more bool, err error) {
	lo, hi := pairsOf(kindEntry, number)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for size := 0; it.Next(); size += len(it.Value()) {
		if len(keys) == maxVoided || size > maxVoidedBytes {
			return keys, true, nil
		}
		keys = append(keys, clone(it.Key()))
	}
	return keys, false, it.Err()
}
