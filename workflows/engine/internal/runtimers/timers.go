package runtimers

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// The payload of a timer begins with one of these kind bytes. Each comment gives the stored layout of the remaining
// bytes, and then the timer's purpose. BE8 means 8 big-endian bytes.
const (
	Step     = 't' // BE8 number, BE8 seq: a timer of the run's code
	Delay    = 'd' // BE8 number, BE8 0: the run begins
	Timeout  = 'o' // BE8 number, BE8 0: the run's time is over
	Close    = 'c' // BE8 number, BE8 0: stop or abandon the children of an ended run
	Forget   = 'f' // BE8 number, BE8 0: delete an ended run
	Match    = 'w' // deliver an event to further waits; see ../waits/match_stored.go
	Stamped  = 'W' // like Match, but the payload also has the event's revision and stamp
	Void     = 'v' // BE8 number, BE8 0: delete the signals for a run that never started
	Queue    = 'Q' // texts: queue, empty key: the queue may start work again
	Key      = 'K' // texts: queue, key: the key's rate limit allows another start
	Claim    = 'P' // BE8 number, BE8 seq: the total timeout of a queued step has expired
	DropKeys = 'D' // BE8 id, BE8 0: delete the keys of a deleted queue
	Wake     = 'a' // texts: workflow, event type, first key: wake the runs whose waits an answer is about
)

// Timers sets and cancels the engine's timers in one transaction.
type Timers struct {
	tx    *core.Tx
	table *timers.Table
	owner timers.Owner
}

// New returns a Timers that sets timers in the given table, on behalf of the given owner.
func New(tx *core.Tx, table *timers.Table, owner timers.Owner) Timers {
	return Timers{tx: tx, table: table, owner: owner}
}

// Set sets a timer. It returns an encoded reference, which the caller can store and later pass to Cancel.
func (t *Timers) Set(due int64, kind byte, number, seq uint64) []byte {
	set := t.SetPayload(max(due, 0), append([]byte{kind}, rows.Pair(number, seq)...))
	return rows.Pair(uint64(set.Due), set.Number)
}

// Cancel cancels a timer, given the reference that Set returned.
func (t *Timers) Cancel(row []byte) error {
	due, number, err := rows.ParseTimer(row)
	if err == nil {
		t.Unset(timers.Timer{Due: due, Number: number})
	}
	return err
}

// SetOwn sets a run's own timer, for its delay, timeout or retention. A run has at most one such timer.
func (t *Timers) SetOwn(r *rows.Run, after int64, kind byte) {
	r.Dirty = true
	r.Set(rows.FlagTimed, true)
	t.tx.Put(rows.PairKey(rows.KindTimer, r.Number, 0), t.Set(rows.Later(rows.Now(t.tx), after), kind, r.Number, 0))
}

// OwnFired deletes the row of a run's own timer after the timer has fired.
func (t *Timers) OwnFired(r *rows.Run) {
	r.Dirty = true
	r.Set(rows.FlagTimed, false)
	t.tx.Delete(rows.PairKey(rows.KindTimer, r.Number, 0))
}

// CancelOwn cancels a run's own timer, if it is set.
func (t *Timers) CancelOwn(r *rows.Run) error {
	if !r.Is(rows.FlagTimed) {
		return nil
	}
	row, err := t.tx.Get(rows.PairKey(rows.KindTimer, r.Number, 0))
	if err != nil {
		return err
	}
	t.OwnFired(r)
	return t.Cancel(row)
}

// SetPayload sets a timer whose payload the caller has encoded.
func (t *Timers) SetPayload(due int64, payload []byte) timers.Timer {
	return t.table.Set(t.tx, t.owner, due, payload)
}

// PayloadOf returns the payload of a timer, or nil if the timer is no longer set.
func (t *Timers) PayloadOf(timer timers.Timer) ([]byte, error) {
	return t.table.Payload(t.tx, timer)
}

// Unset removes a timer from the table.
func (t *Timers) Unset(timer timers.Timer) { t.table.Cancel(t.tx, timer) }

// StepFired tells a run that a timer of its code has fired, and deletes the run's row for the timer.
func StepFired(tx *core.Tx, r *rows.Run, number, seq uint64) error {
	tx.Delete(rows.PairKey(rows.KindTimer, number, seq))
	if r == nil || r.Status != rows.StatusRunning {
		return fmt.Errorf("%w: timer of run %d, which has ended", rows.ErrCorrupt, number)
	}
	r.Open--
	// Record who made this commit, because a person may end a retry delay early.
	rows.DeliverFrom(tx, tx.Actor(), r, run.KindTimerFired, history.SeqData(seq))
	return nil
}
