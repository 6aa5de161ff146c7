package core

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// RetainCommit returns the commit that deletes all events before a position. The deletion stops early at the first
// position that a state machine protects with Tx.Pin.
func RetainCommit(first event.Position, waiter uint64) []byte {
	return InternalCommit(ops.Retain, retainBody(first), waiter)
}

func retainBody(first event.Position) []byte { return wire.AppendUint(nil, 2, uint64(first)) }

// retain deletes old events by raising the journal's first readable position. It never lowers that position.
// RemoveRetained deletes the files later.
func (c *applier) retain(first event.Position, losses []byte) error {
	mark := &c.meta.Mark
	if first > mark.Last+1 {
		return event.Errorf(event.CodeInvalid, "nothing before position %d: the journal ends at %d", first, mark.Last)
	}
	pin, err := lowestPin(c.tx.Scan(c.tables.Pins, nil, nil, false))
	if err != nil {
		return err
	}
	if first = min(first, pin); first <= mark.First || mark.Last == 0 {
		return nil
	}
	deleted := Deletion{By: ByRetention, From: mark.First, To: first - 1}
	mark.First, c.retentionChanged = first, true
	for _, stream := range c.purges.Forget(first) {
		c.table(c.tables.Purges).Delete([]byte(stream))
	}
	if err := c.forgetPurgedEvents(first); err != nil {
		return err
	}
	if err := c.forgetRules(first); err != nil {
		return err
	}
	if err := c.forgetDeletedTypes(first); err != nil {
		return err
	}
	return c.tellLosses(deleted, losses)
}

// Retention has the limits beyond which old events are deleted. A field of 0 means no limit.
type Retention struct {
	Age    time.Duration // maximum age of an event, measured from its commit
	Bytes  uint64        // maximum total size of the records, counted in whole journal files
	Events uint64
}

// Retention returns the replicated settings of retention.
func (v *View) Retention() (Retention, error) {
	var values [3]uint64
	for i, name := range retentionSettings {
		value, _, err := v.Setting(name)
		if err != nil {
			return Retention{}, err
		}
		values[i] = value
	}
	return Retention{Age: time.Duration(values[0]), Bytes: values[1], Events: values[2]}, nil
}

// retentionSettings names the fields of Retention in their order.
var retentionSettings = [3]string{SettingRetentionAge, SettingRetentionBytes, SettingRetentionEvents}

// Wanted returns the first position that retention would keep if no state machine protected events with Tx.Pin. The
// result is never below the current first position.
//
// The current time (now) is in nanoseconds since 1970. The error has the code compacted if a journal file was deleted
// during the search.
func (v *View) Wanted(now int64) (event.Position, error) {
	r, err := v.Retention()
	if err != nil {
		return v.Mark.First, err
	}
	return v.WantedBy(r, now)
}

// WantedBy returns the first position that retention would keep with the given limits, instead of the cluster's
// settings. Otherwise it is like Wanted.
func (v *View) WantedBy(r Retention, now int64) (event.Position, error) {
	if r == (Retention{}) || v.Mark.Last == 0 {
		return v.Mark.First, nil
	}
	first, err := v.Bound(now, r.Age, r.Bytes)
	if r.Events > 0 && uint64(v.Mark.Last) > r.Events {
		first = max(first, v.Mark.Last-event.Position(r.Events)+1)
	}
	return first, err
}

// Bound returns the first position that is within both an age limit and a size limit. The size is counted in whole
// files from the journal's end. A limit of 0 means no limit.
func (v *View) Bound(now int64, age time.Duration, bytes uint64) (event.Position, error) {
	first, journal := v.Mark.First, v.Journal()
	if bytes > 0 {
		first = max(first, journal.Within(int64(bytes)))
	}
	if age > 0 {
		since, err := journal.Since(now - int64(age))
		if err != nil {
			return 0, fmt.Errorf("find the first event that is young enough: %w", err)
		}
		first = max(first, since)
	}
	return first, nil
}

// FirstRetained returns the first position that retention must keep now. Unlike Wanted, it respects the positions that
// state machines protect with Tx.Pin.
func (v *View) FirstRetained(now int64) (event.Position, error) {
	first, err := v.Wanted(now)
	if err != nil || first == v.Mark.First {
		return first, err
	}
	pin, err := lowestPin(v.state.Scan(v.tables.Pins, nil, nil, false))
	return max(min(first, pin), v.Mark.First), err
}

// lowestPin returns the lowest position that is protected from retention, or math.MaxUint64 if there is none. The
// iterator must scan the table "pins". lowestPin closes it.
func lowestPin(it *store.Iterator) (event.Position, error) {
	defer it.Close()
	if it.Next() {
		if len(it.Key()) < 8 {
			return 0, fmt.Errorf("%w: a pin's key has %d bytes", rows.ErrCorrupt, len(it.Key()))
		}
		return event.Position(rows.Uint64(it.Key())), nil
	}
	if err := it.Err(); err != nil {
		return 0, fmt.Errorf("read pins: %w", err)
	}
	return math.MaxUint64, nil
}
