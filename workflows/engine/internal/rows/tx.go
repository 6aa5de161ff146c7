package rows

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
)

// Now returns the time of the current log entry. It is never negative, so it is valid as the time of an event.
func Now(tx *core.Tx) int64 { return max(tx.Now(), 0) }

// LatestRun returns the number of the last run of an id, 0 if there is none.
func LatestRun(tx *core.Tx, id []byte) (uint64, error) {
	return ReadNumber(tx, NameKey(KindID, id))
}

// ReadNumber returns the number that a row consists of, 0 if there is no such row.
func ReadNumber(tx *core.Tx, key []byte) (uint64, error) {
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return 0, err
	}
	if len(row) != 8 {
		return 0, fmt.Errorf("%w: number of %d bytes", ErrCorrupt, len(row))
	}
	return LastNumber(row), nil
}

// KeysIn returns copies of up to limit keys in [lo, hi). It closes its iterator, so the caller may change these rows.
func KeysIn(tx *core.Tx, lo, hi []byte, limit int) ([][]byte, error) {
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	var keys [][]byte
	for len(keys) < limit && it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	return keys, it.Err()
}

// ReadDetails returns a copy of a run's details.
func ReadDetails(tx *core.Tx, number uint64) (Details, error) {
	row, err := tx.Get(NumberKey(KindDetails, number))
	if err != nil {
		return Details{}, err
	}
	return ParseDetails(append([]byte(nil), row...))
}

// ReadEntry returns a copy of one pending input of a run, such as a signal.
func ReadEntry(tx *core.Tx, key []byte) (Entry, error) {
	row, err := tx.Get(key)
	if err != nil {
		return Entry{}, err
	}
	return ParseEntry(Clone(row))
}

// Deliver adds an entry to a run's pending inputs (its inbox).
func Deliver(tx *core.Tx, r *Run, kind string, data []byte) {
	Enter(tx, r, Entry{Kind: []byte(kind), Data: data})
}

// DeliverFrom is like Deliver, but also records who sent the entry.
func DeliverFrom(tx *core.Tx, actor string, r *Run, kind string, data []byte) {
	Enter(tx, r, Entry{Actor: actor, Kind: []byte(kind), Data: data})
}

// Enter adds e to a run's pending inputs (its inbox), with the current time. It checks no limits.
func Enter(tx *core.Tx, r *Run, e Entry) {
	e.Time = Now(tx)
	if r.Marked(MarkHolding) && KeepsOrder(e.Kind) {
		hold(tx, r, 2*uint64(tx.Position())+1, e)
		return
	}
	admit(tx, r, e)
}

// admit gives an input the next number of the inbox.
func admit(tx *core.Tx, r *Run, e Entry) {
	if string(e.Kind) == run.KindEvent && tx.Feature() >= feature.IndexedWaits {
		r.Marks |= MarkNewEvent
	}
	r.Dirty = true
	r.Last++
	tx.Put(PairKey(KindEntry, r.Number, r.Last), e.Append(nil))
}

// RemoveEntry deletes an input that the run has read, and updates the run's count of pending signals and updates.
func RemoveEntry(tx *core.Tx, r *Run, key []byte, e *Entry) {
	tx.Delete(key)
	if e.Mail && !e.Carried {
		r.Mail--
		r.MailBytes -= uint64(len(e.Data))
	}
}

// Audit appends an audit event about a run or a workflow.
func Audit(tx *core.Tx, done, kind, name string) error {
	return tx.AuditAct(core.Act{Done: done, Kind: kind, Name: name})
}

// PrincipalOf returns the principal of the commit, or "anonymous".
func PrincipalOf(tx *core.Tx) string { return cmp.Or(tx.Principal(), "anonymous") }
