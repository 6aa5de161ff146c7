package runtimers

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/timers"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// The payload of a timer begins with its kind.
const (
	Step     = 't' // BE8 number, BE8 seq: a timer of the run's code
	Delay    = 'd' // BE8 number, BE8 0: the run begins
	Timeout  = 'o' // BE8 number, BE8 0: the run's time is over
	Close    = 'c' // BE8 number, BE8 0: children of a run that has ended
	Forget   = 'f' // BE8 number, BE8 0: a run that has ended is forgotten
	Match    = 'w' // see ../waits/match.go
	Stamped  = 'W' // Match with the event's revision and stamp
	Void     = 'v' // BE8 number, BE8 0: the inbox of a run that never came
	Queue    = 'Q' // texts: queue, nothing: it may grant again
	Key      = 'K' // texts: queue, key: the key's rate allows a permit
	Claim    = 'P' // BE8 number, BE8 seq: the total time of a step with a claim is over
	DropKeys = 'D' // BE8 id, BE8 0: the keys of a queue that was deleted
)

// Timers sets and cancels the engine's timers in one transaction.
type Timers struct {
	tx    *core.Tx
	table *timers.Table
	owner timers.Owner
}

// New returns the timers that owner has in table.
func New(tx *core.Tx, table *timers.Table, owner timers.Owner) Timers {
	return Timers{tx: tx, table: table, owner: owner}
}

// Set sets a timer of the table, and returns its row.
func (t *Timers) Set(due int64, kind byte, number, seq uint64) []byte {
	set := t.SetPayload(max(due, 0), append([]byte{kind}, rows.Pair(number, seq)...))
	return rows.Pair(uint64(set.Due), set.Number)
}

func (t *Timers) Cancel(row []byte) error {
	due, number, err := rows.ParseTimer(row)
	if err == nil {
		t.Unset(timers.Timer{Due: due, Number: number})
	}
	return err
}

// SetOwn sets the timer of a run itself, of which it has one at a time.
func (t *Timers) SetOwn(r *rows.Run, after int64, kind byte) {
	r.Dirty = true
	r.Set(rows.FlagTimed, true)
	t.tx.Put(rows.PairKey(rows.KindTimer, r.Number, 0), t.Set(rows.Later(rows.Now(t.tx), after), kind, r.Number, 0))
}

// OwnFired is called when it has fired: the table has it no more.
func (t *Timers) OwnFired(r *rows.Run) {
	r.Dirty = true
	r.Set(rows.FlagTimed, false)
	t.tx.Delete(rows.PairKey(rows.KindTimer, r.Number, 0))
}

// CancelOwn cancels it, if it is set.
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
