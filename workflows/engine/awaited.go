package engine

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Runs that wait for an event are found by its type and one of the values that they want
// it to have: so an event costs only the waits that it matches, however many runs wait.
//
//	'W'                                         how many runs wait for any event
//	'k' text(type) name                         how many wait for the type and, by this
//	                                            name, for a value
//	'w' text(type) text(name) text(value)       a wait: filter, match
//	    BE8 number BE8 seq
//	'v' BE8 number BE8 seq                      the key of its 'w'
//	'j' BE8 number BE8 seq                      that it is for events from before, see lookback.go
//	'l' type, name, value as in 'w'             BE8 positions of the events that have not
//	                                            reached all who wait so, each with a timer
//
// A text is as in the index, so that none is the beginning of another.

// backVersion is that of a wait for which the leader looks at events from before, from
// feature level 2 on.
const backVersion = 2

// prefixVersion and prefixBackVersion are those of the same two kinds of waits, for events of
// streams that begin with a prefix, from feature level 3 on.
const (
	prefixVersion     = 3
	prefixBackVersion = 4
)

// awaited is the row of a wait: version | uvarint position | texts: filter, match, both
// JSON, and from version 3 on the prefix of streams. It is for events behind the position.
type awaited struct {
	back          bool // and for some before it, see lookback.go
	behind        event.Position
	filter, match []byte
	prefix        []byte // empty: all streams
}

func (a *awaited) append(dst []byte) []byte {
	layout := byte(rowVersion)
	switch {
	case len(a.prefix) > 0 && a.back:
		layout = prefixBackVersion
	case len(a.prefix) > 0:
		layout = prefixVersion
	case a.back:
		layout = backVersion
	}
	dst = binary.AppendUvarint(append(dst, layout), uint64(a.behind))
	dst = wire.AppendText(wire.AppendText(dst, a.filter), a.match)
	if len(a.prefix) > 0 {
		dst = wire.AppendText(dst, a.prefix)
	}
	return dst
}

func parseAwaited(row []byte) (awaited, error) {
	b := wire.ReadRow(row)
	layout := b.Byte()
	if layout < rowVersion || layout > prefixBackVersion {
		b.Fail()
	}
	a := awaited{
		back:   layout == backVersion || layout == prefixBackVersion,
		behind: event.Position(b.Uvarint()), filter: b.Text(), match: b.Text(),
	}
	if layout >= prefixVersion {
		a.prefix = b.Text()
	}
	return a, b.Done(errRow, "wait for an event")
}

func wantedKey(typ []byte, name string) []byte {
	return append(appendValue([]byte{kindWanted}, string(typ)), name...)
}

func waiterPrefix(typ []byte, name, want string) []byte {
	return appendValue(appendValue(appendValue([]byte{kindWaiter}, string(typ)), name), want)
}

// openWait lets a run wait for an event.
func openWait(tx *core.Tx, r *run, c awaitEvent) error {
	_, name, want, err := parseMatch(c.match)
	if err != nil {
		return err
	}
	own := pairKey(kindAwait, r.number, c.seq)
	if row, err := tx.Get(own); err != nil {
		return err
	} else if row != nil {
		return event.Errorf(event.CodeInvalid, "await_event: run %s waits by sequence number %d", r.name(), c.seq)
	}
	key := append(waiterPrefix(c.typ, name, want), pair(r.number, c.seq)...)
	a := awaited{behind: tx.Position(), filter: c.filter, match: c.match, prefix: c.prefix}
	switch after := event.Position(c.after); {
	case after > a.behind:
		a.behind = after
	case after > 0 && after < a.behind:
		a.back = true
		lookBack(tx, r, c.seq, after, a.behind)
	}
	tx.Put(key, a.append(nil))
	tx.Put(own, key)
	if err := addToCount(tx, wantedKey(c.typ, name), 1); err != nil {
		return err
	}
	tx.React()
	if err := addToCount(tx, []byte{kindWants}, 1); err != nil {
		return err
	}
	return r.opens()
}

// dropAwait ends a wait, unless it has ended.
func dropAwait(tx *core.Tx, r *run, seq uint64) error {
	key, err := tx.Get(pairKey(kindAwait, r.number, seq))
	if key == nil || err != nil {
		return err
	}
	r.dirty = true
	r.open--
	key = clone(key)
	if err := noteRead(tx, r, seq, key, 0); err != nil {
		return err
	}
	return removeAwait(tx, r.number, seq, key)
}

func removeAwait(tx *core.Tx, number, seq uint64, key []byte) error {
	typ, name, _, ok := splitWaiter(key)
	if !ok {
		return fmt.Errorf("%w: wait for an event, key %x", errRow, key)
	}
	tx.Delete(key)
	tx.Delete(pairKey(kindAwait, number, seq))
	look := pairKey(kindLook, number, seq)
	if row, err := tx.Get(look); err != nil {
		return err
	} else if row != nil {
		tx.Delete(look)
	}
	if err := addToCount(tx, wantedKey([]byte(typ), name), -1); err != nil {
		return err
	}
	return addToCount(tx, []byte{kindWants}, -1)
}

// splitWaiter takes the texts of a 'w' key apart.
func splitWaiter(key []byte) (typ, name, want string, ok bool) {
	if len(key) < 17 {
		return "", "", "", false
	}
	rest := key[1 : len(key)-16]
	for _, dst := range []*string{&typ, &name, &want} {
		text, after, found := splitText(rest)
		if !found {
			return "", "", "", false
		}
		*dst, rest = text, after
	}
	return typ, name, want, len(rest) == 0
}

// splitText reads a text as appendValue writes it.
func splitText(b []byte) (text string, rest []byte, ok bool) {
	var out []byte
	for i := 0; i+1 < len(b); i++ {
		switch {
		case b[i] != 0:
			out = append(out, b[i])
		case b[i+1] == 1:
			return string(out), b[i+2:], true
		default:
			out = append(out, 0)
			i++
		}
	}
	return "", nil, false
}

// addToCount changes a row that is a number, and is not there when it is 0.
func addToCount(tx *core.Tx, key []byte, by int64) error {
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	n := uint64(by)
	if row != nil {
		b := wire.ReadRow(row)
		n += b.BE8()
		if err := b.Done(errRow, "number of waits"); err != nil {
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

// prefixEnd returns the first key after all that begin with prefix.
func prefixEnd(prefix []byte) []byte {
	end := clone(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return nil
	}
	end[len(end)-1]++
	return end
}
