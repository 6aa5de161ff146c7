package engine

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Retention of runs that have ended.

// keepEnded lets an ended run be known for as long as its workflow says.
func (x *execution) keepEnded(r *run) error {
	d, _, err := readDefinition(x.tx, r.typ)
	if err != nil {
		return err
	}
	x.timers.setOwnTimer(r, d.keep(), timerForget)
	x.tx.Put(endedKey(r), []byte{rowVersion})
	n, err := endedCount(x.tx, r.typ)
	if err != nil {
		return err
	}
	n++
	putEndedCount(x.tx, r.typ, n)
	// A few more than comes, so that a lower limit takes hold.
	for range 10 {
		if d.retentionCount == 0 || n <= d.retentionCount {
			break
		}
		oldest, err := keysIn(x.tx, nameKey(kindEnded, append(clone(r.typ), 0)), textEnd(kindEnded, r.typ), 1)
		if err != nil || len(oldest) == 0 || second(oldest[0]) == r.number {
			return err
		}
		old, err := x.Run(second(oldest[0]))
		if err != nil {
			return err
		}
		if old == nil {
			return fmt.Errorf("%w: there is no run %d, which has ended", errRow, second(oldest[0]))
		}
		if err := x.forgetByRetention(old); err != nil {
			return err
		}
		n--
	}
	return nil
}

// deleteOp executes delete_run.
func (x *execution) deleteOp(o noteOp) ([]byte, error) {
	r, err := x.find(o.target)
	if err != nil {
		return nil, err
	}
	if r.status == statusRunning {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has not ended: terminate it first", r.name())
	}
	return changed(r), x.forget(r)
}

// expire forgets a run at its time.
func (x *execution) expire(r *run) error {
	if r == nil {
		return fmt.Errorf("%w: a run is to be forgotten that there is not", errRow)
	}
	x.timers.ownTimerFired(r)
	return x.forgetByRetention(r)
}

// forget removes the rows of a run that has ended. Its history is the journal's.
func (x *execution) forget(r *run) error {
	if err := x.timers.cancelOwnTimer(r); err != nil {
		return err
	}
	if err := x.calls.releaseCalls(r); err != nil {
		return err
	}
	if err := cmp.Or(forgetUnread(x.tx, r), forgetBacklog(x.tx, r), forgetCompensated(x.tx, r)); err != nil {
		return err
	}
	lo, hi := pairsOf(kindUpdate, r.number)
	for r.is(flagUpdated) {
		keys, err := keysIn(x.tx, lo, hi, maxClosed)
		if err != nil {
			return err
		}
		for _, key := range keys {
			x.tx.Delete(key)
			if err := forgetAnswered(x.tx, r, key[len(lo):]); err != nil {
				return err
			}
		}
		if len(keys) < maxClosed {
			break
		}
	}
	d, err := readDetails(x.tx, r.number)
	if err != nil {
		return err
	}
	unindexRun(x.tx, r, d.attributes)
	dropUnfinished(x.tx, r)
	last, err := latestRun(x.tx, r.id)
	if err != nil {
		return err
	}
	if last == r.number {
		if err := unlatest(x.tx, r); err != nil {
			return err
		}
	} else {
		x.tx.Delete(textKey(kindOlder, r.id, r.number))
	}
	n, err := endedCount(x.tx, r.typ)
	if err != nil {
		return err
	}
	if n == 0 {
		return fmt.Errorf("%w: no run of %s has ended", errRow, r.typ)
	}
	putEndedCount(x.tx, r.typ, n-1)
	if r.marked(markOldChain) {
		x.tx.Delete(numberKey(kindOldChain, r.number))
	}
	x.tx.Delete(endedKey(r))
	x.tx.Delete(numberKey(kindDetails, r.number))
	x.tx.Delete(numberKey(kindOutcome, r.number))
	x.tx.Delete(numberKey(kindRun, r.number))
	x.tx.Unpin(r.pin, numberKey(kindRun, r.number))
	x.tx.Note(noteForgotten{r.number, string(r.typ), r.counted})
	r.dirty = false
	return nil
}

// unlatest makes the run of an id before r the last one, if there is any.
func unlatest(tx *core.Tx, r *run) error {
	it := tx.Scan(textKey(kindOlder, r.id, 0), textEnd(kindOlder, r.id), true)
	before := uint64(0)
	if it.Next() {
		before = second(it.Key())
	}
	it.Close()
	if err := it.Err(); err != nil {
		return err
	}
	if before == 0 {
		tx.Delete(nameKey(kindID, r.id))
		return nil
	}
	tx.Delete(textKey(kindOlder, r.id, before))
	tx.Note(noteLatest{before, true})
	tx.Put(nameKey(kindID, r.id), binary.BigEndian.AppendUint64(nil, before))
	return nil
}

// endedKey is the row by which the run that ended first is found.
func endedKey(r *run) []byte {
	return append(append(nameKey(kindEnded, r.typ), 0), pair(uint64(r.ended), r.number)...)
}
