package engine

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
)

// Retention of runs that have ended.

// keepEnded lets an ended run be known for as long as its workflow says.
func (w *work) keepEnded(r *run) error {
	d, _, err := w.definition(r.typ)
	if err != nil {
		return err
	}
	w.setOwnTimer(r, d.keep(), timerForget)
	w.tx.Put(endedKey(r), []byte{rowVersion})
	n, err := w.endedCount(r.typ)
	if err != nil {
		return err
	}
	n++
	w.putEndedCount(r.typ, n)
	// A few more than comes, so that a lower limit takes hold.
	for range 10 {
		if d.retentionCount == 0 || n <= d.retentionCount {
			break
		}
		oldest, err := w.keysIn(nameKey(kindEnded, append(clone(r.typ), 0)), textEnd(kindEnded, r.typ), 1)
		if err != nil || len(oldest) == 0 || second(oldest[0]) == r.number {
			return err
		}
		old, err := w.run(second(oldest[0]))
		if err != nil {
			return err
		}
		if old == nil {
			return fmt.Errorf("%w: there is no run %d, which has ended", errRow, second(oldest[0]))
		}
		if err := w.forgetByRetention(old); err != nil {
			return err
		}
		n--
	}
	return nil
}

// deleteOp executes delete_run.
func (w *work) deleteOp(o noteOp) ([]byte, error) {
	r, err := w.find(o.target)
	if err != nil {
		return nil, err
	}
	if r.status == statusRunning {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has not ended: terminate it first", r.name())
	}
	return changed(r), w.forget(r)
}

// expire forgets a run at its time.
func (w *work) expire(r *run) error {
	if r == nil {
		return fmt.Errorf("%w: a run is to be forgotten that there is not", errRow)
	}
	w.ownTimerFired(r)
	return w.forgetByRetention(r)
}

// forget removes the rows of a run that has ended. Its history is the journal's.
func (w *work) forget(r *run) error {
	if err := w.cancelOwnTimer(r); err != nil {
		return err
	}
	if err := w.releaseCalls(r); err != nil {
		return err
	}
	if err := first(w.forgetUnread(r), w.forgetBacklog(r), w.forgetCompensated(r)); err != nil {
		return err
	}
	lo, hi := pairsOf(kindUpdate, r.number)
	for r.is(flagUpdated) {
		keys, err := w.keysIn(lo, hi, maxClosed)
		if err != nil {
			return err
		}
		for _, key := range keys {
			w.tx.Delete(key)
			if err := w.forgetAnswered(r, key[len(lo):]); err != nil {
				return err
			}
		}
		if len(keys) < maxClosed {
			break
		}
	}
	d, err := w.details(r.number)
	if err != nil {
		return err
	}
	w.unindex(r, d.attributes)
	w.dropUnfinished(r)
	last, err := w.latest(r.id)
	if err != nil {
		return err
	}
	if last == r.number {
		if err := w.unlatest(r); err != nil {
			return err
		}
	} else {
		w.tx.Delete(textKey(kindOlder, r.id, r.number))
	}
	n, err := w.endedCount(r.typ)
	if err != nil {
		return err
	}
	if n == 0 {
		return fmt.Errorf("%w: no run of %s has ended", errRow, r.typ)
	}
	w.putEndedCount(r.typ, n-1)
	if r.marked(markOldChain) {
		w.tx.Delete(numberKey(kindOldChain, r.number))
	}
	w.tx.Delete(endedKey(r))
	w.tx.Delete(numberKey(kindDetails, r.number))
	w.tx.Delete(numberKey(kindOutcome, r.number))
	w.tx.Delete(numberKey(kindRun, r.number))
	w.tx.Unpin(r.pin, numberKey(kindRun, r.number))
	w.tx.Note(noteForgotten{r.number, string(r.typ), r.counted})
	r.dirty = false
	return nil
}

// unlatest makes the run of an id before r the last one, if there is any.
func (w *work) unlatest(r *run) error {
	it := w.tx.Scan(textKey(kindOlder, r.id, 0), textEnd(kindOlder, r.id), true)
	before := uint64(0)
	if it.Next() {
		before = second(it.Key())
	}
	it.Close()
	if err := it.Err(); err != nil {
		return err
	}
	if before == 0 {
		w.tx.Delete(nameKey(kindID, r.id))
		return nil
	}
	w.tx.Delete(textKey(kindOlder, r.id, before))
	w.tx.Note(noteLatest{before, true})
	w.tx.Put(nameKey(kindID, r.id), binary.BigEndian.AppendUint64(nil, before))
	return nil
}

// endedKey is the row by which the run that ended first is found.
func endedKey(r *run) []byte {
	return append(append(nameKey(kindEnded, r.typ), 0), pair(uint64(r.ended), r.number)...)
}
