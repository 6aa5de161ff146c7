package timers

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
)

// maxFire is how many timers fire in one entry.
const maxFire = 1000

// Table is the state machine of the timers. Its owners are known before the first
// entry is applied and never change.
type Table struct {
	owners      map[string]Owner
	batchOwners []batchOwner
	clocks      []clockOwner
	// sooner is the earliest due time that was set since the leader looked last.
	sooner atomic.Int64
}

// New returns an empty table.
func New() *Table {
	t := &Table{owners: map[string]Owner{}}
	t.sooner.Store(math.MaxInt64)
	return t
}

// Register makes an owner known, before the node is opened.
func (t *Table) Register(o Owner) {
	t.owners[o.Name()] = o
	if b, ok := o.(batchOwner); ok {
		t.batchOwners = append(t.batchOwners, b)
	}
	if c, ok := o.(clockOwner); ok {
		t.clocks = append(t.clocks, c)
	}
}

// StateMachine returns the machine. Its one operation is the leader's own.
func (t *Table) StateMachine() core.StateMachine {
	return core.StateMachine{Name: name, Ops: []core.Row{core.Op(ops.Fire, "fire", decodeFire, nil, t.fire)}, Observe: t.observe}
}

// observe tells the leader the due times of new timers. Views must show the timers by then:
// the leader forgets a due time for which it finds no row.
func (t *Table) observe(_ uint64, notes []any) {
	due := int64(math.MaxInt64)
	for _, n := range notes {
		due = min(due, n.(int64))
	}
	for {
		soonest := t.sooner.Load()
		if due >= soonest || t.sooner.CompareAndSwap(soonest, due) {
			return
		}
	}
}

// fire takes the timers that are due off the table. Its message has one field, 1: at most how
// many, so that a later version with another limit executes earlier entries as before.
func (t *Table) fire(tx *core.Tx, limit int) ([]byte, error) {
	due, err := dueKeys(tx, tx.Now(), limit)
	if err != nil {
		return nil, err
	}
	return nil, t.fireRows(tx, due)
}

// FireBefore fires at most limit of the timers that were due before a time, and returns their number. An owner with
// due times of its own calls it before it acts for such a time. It must not hold rows that a timer can change.
func (t *Table) FireBefore(tx *core.Tx, before int64, limit int) (int, error) {
	tx = tx.In(name)
	due, err := dueKeys(tx, min(before-1, tx.Now()), limit)
	if len(due) == 0 || err != nil {
		return 0, err
	}
	return len(due), t.fireRows(tx, due)
}

func (t *Table) fireRows(tx *core.Tx, due [][]byte) error {
	for _, key := range due {
		if err := t.fireRow(tx, key); err != nil {
			return err
		}
	}
	for _, o := range t.batchOwners {
		if err := o.Fired(tx.In(o.Name())); err != nil {
			return fmt.Errorf("finish the timers of %s: %w", o.Name(), broken{err})
		}
	}
	return nil
}

// dueKeys returns the keys of the first timers that are due at a time. A timer that sets
// another for a time that has passed does not find it among them: that fires in
// the next entry, and not in this one for ever.
func dueKeys(tx *core.Tx, at int64, limit int) ([][]byte, error) {
	it := tx.Scan(nil, Timer{Due: max(at, 0), Number: math.MaxUint64}.key(), false)
	defer it.Close()
	var keys [][]byte
	for len(keys) < limit && it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read due timers: %w", err)
	}
	return keys, nil
}

// fireRow takes a timer off the table and gives it to its owner, unless one that
// fired before it has cancelled it.
func (t *Table) fireRow(tx *core.Tx, key []byte) error {
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	timer, name, payload, err := decodeRow(key, row)
	if err != nil {
		return err
	}
	payload = bytes.Clone(payload) // the row goes
	tx.Delete(key)
	owner := t.owners[name]
	if owner == nil {
		return fmt.Errorf("%w: timer %d of %q, which this binary does not know", core.ErrUndecodable, timer.Number, name)
	}
	if err := owner.Fire(tx.In(name), timer, payload); err != nil {
		// No client asked for this, so nobody can be refused: an *event.Error ends the node too.
		return fmt.Errorf("fire timer %d of %s: %w", timer.Number, name, broken{err})
	}
	return nil
}

// broken hides an *event.Error from errors.As. errors.Is still sees the error.
type broken struct{ error }

func (b broken) Is(target error) bool { return errors.Is(b.error, target) }

func encodeFire(limit int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), uint64(limit))
}

func decodeFire(b []byte) (int, error) {
	number, kind, n := protowire.ConsumeTag(b)
	if n < 0 || number != 1 || kind != protowire.VarintType {
		return 0, fmt.Errorf("%w: fire %x", core.ErrUndecodable, b)
	}
	limit, m := protowire.ConsumeVarint(b[n:])
	if m < 0 || len(b) != n+m || limit > math.MaxInt32 {
		return 0, fmt.Errorf("%w: fire %x", core.ErrUndecodable, b)
	}
	return int(limit), nil
}
