package waits

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A run's wait for an event is indexed by the event type and by the values that the event must have (index.go). So a new
// event is compared only with the waits that are indexed by its values, however many other waits exist. The stored
// layout is (row key, then content):
//
//	'W'                                         how many runs wait for any event
//	'k' text(type) shape                        how many waits for the type have this shape
//	'w' text(type) text(shape) text(digest)     a wait: filter, match
//	    BE8 number BE8 seq
//	'v' BE8 number BE8 seq                      the key of the wait's row 'w'
//	'j' BE8 number BE8 seq                      the range of earlier events to search, see lookback.go
//	'l' type, shape, digest as in 'w'           BE8 first, BE8 last position of the events that have not
//	                                            reached all these waits yet, see late.go
//
// Strings are encoded by attr.AppendOrdered, so that no string is a prefix of another.

// backVersion is the layout version of an Awaited row while the leader searches the journal for earlier matching
// events. It needs feature level 2.
const backVersion = 2

// prefixVersion and prefixBackVersion are the row layouts of waits with a stream prefix, without and with a search of
// earlier events. They need feature level 3.
const (
	prefixVersion     = 3
	prefixBackVersion = 4
)

// Awaited is the row that says that a run waits for an event after a position. The stored layout is: version | uvarint
// position | texts: filter and match (both JSON), and from version 3 on the stream prefix.
type Awaited struct {
	Back          bool // true while the leader searches earlier events; see lookback.go
	behind        event.Position
	Filter, Match []byte
	Prefix        []byte // the stream prefix; empty matches all streams
}

func (a *Awaited) append(dst []byte) []byte {
	layout := byte(rows.Version)
	switch {
	case len(a.Prefix) > 0 && a.Back:
		layout = prefixBackVersion
	case len(a.Prefix) > 0:
		layout = prefixVersion
	case a.Back:
		layout = backVersion
	}
	dst = binary.AppendUvarint(append(dst, layout), uint64(a.behind))
	dst = wire.AppendText(wire.AppendText(dst, a.Filter), a.Match)
	if len(a.Prefix) > 0 {
		dst = wire.AppendText(dst, a.Prefix)
	}
	return dst
}

// ParseAwaited decodes the row of a wait. The result shares memory with row.
func ParseAwaited(row []byte) (Awaited, error) {
	b := wire.ReadRow(row)
	layout := b.Byte()
	if layout < rows.Version || layout > prefixBackVersion {
		b.Fail()
	}
	a := Awaited{
		Back:   layout == backVersion || layout == prefixBackVersion,
		behind: event.Position(b.Uvarint()), Filter: b.Text(), Match: b.Text(),
	}
	if layout >= prefixVersion {
		a.Prefix = b.Text()
	}
	return a, b.Done(rows.ErrCorrupt, "wait for an event")
}

// WantedKey returns the key of the row that counts the waits with a shape for an event type.
func WantedKey(typ []byte, shape string) []byte {
	return append(attr.AppendOrdered([]byte{rows.KindWanted}, string(typ)), shape...)
}

// WaiterPrefix returns the key prefix of a group of waits for events of a type.
func WaiterPrefix(typ []byte, shape, digest string) []byte {
	return attr.AppendOrdered(attr.AppendOrdered(TypePrefix(typ), shape), digest)
}

// TypePrefix returns the key prefix of all waits for events of a type. Each such key ends with the numbers of the run and
// of its wait.
func TypePrefix(typ []byte) []byte { return attr.AppendOrdered([]byte{rows.KindWaiter}, string(typ)) }

// readWait returns copies of the key and the content of a wait's row 'w'. The key is nil if the wait is not open.
func readWait(tx *core.Tx, number, seq uint64) (waiter []byte, a Awaited, err error) {
	waiter, err = tx.Get(rows.PairKey(rows.KindAwait, number, seq))
	if waiter == nil || err != nil {
		return nil, a, err
	}
	waiter = rows.Clone(waiter)
	row, err := tx.Get(waiter)
	if err == nil {
		a, err = ParseAwaited(rows.Clone(row))
	}
	return waiter, a, err
}

// Open lets a run wait for an event.
func Open(tx *core.Tx, r *rows.Run, c runop.AwaitEvent) error {
	shape, digest, err := indexOfNew(tx, c)
	if err != nil {
		return err
	}
	own := rows.PairKey(rows.KindAwait, r.Number, c.Seq)
	if row, err := tx.Get(own); err != nil {
		return err
	} else if row != nil {
		return event.Errorf(event.CodeInvalid, "await_event: run %s waits by sequence number %d", r.Name(), c.Seq)
	}
	key := append(WaiterPrefix(c.Type, shape, digest), rows.Pair(r.Number, c.Seq)...)
	a := Awaited{behind: tx.Position(), Filter: c.Filter, Match: c.Match, Prefix: c.Prefix}
	switch after := event.Position(c.After); {
	case after > a.behind:
		a.behind = after
	case after > 0 && after < a.behind:
		a.Back = true
		lookBack(tx, r.Number, c.Seq, after, a.behind)
	}
	tx.Put(key, a.append(nil))
	tx.Put(own, key)
	if err := addToCount(tx, WantedKey(c.Type, shape), 1); err != nil {
		return err
	}
	tx.React()
	if err := addToCount(tx, []byte{rows.KindWants}, 1); err != nil {
		return err
	}
	return r.Opens()
}

// Drop cancels a run's wait for an event, if the wait is still open.
func Drop(tx *core.Tx, r *rows.Run, seq uint64) error {
	key, err := tx.Get(rows.PairKey(rows.KindAwait, r.Number, seq))
	if key == nil || err != nil {
		return err
	}
	r.Dirty = true
	r.Open--
	key = rows.Clone(key)
	if err := noteRead(tx, r, seq, key, 0); err != nil {
		return err
	}
	return removeAwait(tx, r.Number, seq, key)
}

func removeAwait(tx *core.Tx, number, seq uint64, key []byte) error {
	typ, shape, _, ok := SplitWaiter(key)
	if !ok {
		return fmt.Errorf("%w: wait for an event, key %x", rows.ErrCorrupt, key)
	}
	tx.Delete(key)
	tx.Delete(rows.PairKey(rows.KindAwait, number, seq))
	look := rows.PairKey(rows.KindLook, number, seq)
	if row, err := tx.Get(look); err != nil {
		return err
	} else if row != nil {
		tx.Delete(look)
	}
	if err := addToCount(tx, WantedKey([]byte(typ), shape), -1); err != nil {
		return err
	}
	return addToCount(tx, []byte{rows.KindWants}, -1)
}

// SplitWaiter decodes the row key of a wait for an event (row 'w') into the event type, the shape and the digest.
func SplitWaiter(key []byte) (typ, shape, digest string, ok bool) {
	if len(key) < 17 {
		return "", "", "", false
	}
	rest := key[1 : len(key)-16]
	for _, dst := range []*string{&typ, &shape, &digest} {
		text, after, found := attr.SplitText(rest)
		if !found {
			return "", "", "", false
		}
		*dst, rest = text, after
	}
	return typ, shape, digest, len(rest) == 0
}

// addToCount adds the given amount to a counter row, and deletes the row when the count reaches 0.
func addToCount(tx *core.Tx, key []byte, by int64) error {
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	n := uint64(by)
	if row != nil {
		b := wire.ReadRow(row)
		n += b.BE8()
		if err := b.Done(rows.ErrCorrupt, "number of waits"); err != nil {
			return err
		}
	}
	if n == 0 {
		tx.Delete(key)
	} else {
		tx.Put(key, binary.BigEndian.AppendUint64(nil, n))
	}
	return nil
}
