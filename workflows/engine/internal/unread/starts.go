package unread

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A subscription may turn each event into a start operation, which signals the run if it already exists. The event is
// acknowledged as soon as the signal is stored. If the run ends without reading the signal, the next run must get it.
// So the start operation is stored until the code has read the signal, and is executed again if the run ends first.
//
// The operation that creates a run is not stored, because its data is also the run's input. So each run uses up at
// least one event, even if its code reads no signal. dropped.go reports the signals that no run gets.

// KeptStart is a start operation that has signaled an existing run. It is stored while the signal is unread, so that it
// can be repeated if the run ends. The stored layout is: version | edri.v1.StartRun.
//
// The rows must correspond to the newest signals of one name. So a later plain signal with that name gets a row too,
// which holds no operation.
type KeptStart struct {
	order uint64
	Start runop.Start
}

// KeptPrefix returns the common key prefix of the KeptStart rows for one list id (Counts.List) and signal name.
func KeptPrefix(list uint64, name []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, list), name...)
}

// KeepInherited is called when a run (the sender) starts an independent run. It writes the inherited correlation id and
// priority into o.Kept, the stored copy of the start. The sender may no longer exist when that copy is executed.
func KeepInherited(tx *core.Tx, sender *rows.Run, o *runop.Start) error {
	const correlationField, priorityField = 11, 13
	d, err := rows.ReadDetails(tx, sender.Number)
	if err != nil {
		return err
	}
	kept := wire.AppendBytes(nil, correlationField, o.Correlation)
	kept = wire.AppendUint(kept, priorityField, cmp.Or(uint64(o.Priority), d.Priority))
	f := wire.Walk(o.Kept)
	for f.Next() {
		switch {
		case f.Number == correlationField, f.Number == priorityField: // no field may appear twice
		case f.Varint:
			kept = wire.AppendUint(kept, f.Number, f.Value)
		default:
			kept = wire.AppendMessage(kept, f.Number, f.Bytes)
		}
	}
	o.Kept = kept
	return f.Err()
}

// KeepStart stores the start operation that has signaled r, so that it can be repeated if r never reads the signal. For
// a plain signal, the encoded operation is nil.
func KeepStart(tx *core.Tx, r *rows.Run, name, start []byte) error {
	u, err := Of(tx, r)
	if err != nil || start == nil && u.of(name).Kept == 0 {
		return err
	}
	putKeptStart(tx, r, u, name, start)
	return nil
}

func putKeptStart(tx *core.Tx, r *rows.Run, u Counts, name, start []byte) {
	order := tx.Incarnation()
	u.List = cmp.Or(u.List, order)
	u.of(name).Kept++
	tx.Put(rows.TextKey(rows.KindKeptStart, KeptPrefix(u.List, name), order), append([]byte{rows.Version}, start...))
	putUnread(tx, r, u)
}

// dropReadStarts deletes the stored start operations whose signals the run's code has read. The last argument is the
// number of the run's first input that is still pending.
func dropReadStarts(tx *core.Tx, r *rows.Run, u *Counts, from uint64) error {
	if u.List == 0 {
		return nil
	}
	inInbox := map[string]uint64{}
	for number := from; number <= r.Last; number++ {
		e, err := rows.ReadEntry(tx, rows.PairKey(rows.KindEntry, r.Number, number))
		if err != nil {
			return err
		}
		if string(e.Kind) == workflows.KindSignal {
			inInbox[jsonread.Member(e.Data, "name").Text()]++
		}
	}
	for i := range u.Names {
		n := &u.Names[i]
		if err := trimStarts(tx, u.List, n, n.InHistory+inInbox[string(n.Name)]); err != nil {
			return err
		}
	}
	return nil
}

// trimStarts deletes the oldest KeptStart rows of a signal name, until at most the given number (last) remain.
func trimStarts(tx *core.Tx, list uint64, n *runop.UnreadName, last uint64) error {
	if n.Kept <= last {
		return nil
	}
	prefix := KeptPrefix(list, n.Name)
	keys, err := rows.KeysIn(tx, rows.TextKey(rows.KindKeptStart, prefix, 0), rows.TextEnd(rows.KindKeptStart, prefix), int(n.Kept-last))
	for _, key := range keys {
		tx.Delete(key)
	}
	n.Kept = last
	return err
}

// KeptStarts returns the stored start operations whose signals a run has not read, in the order of their arrival.
func KeptStarts(tx *core.Tx, r *rows.Run) (starts []KeptStart, err error) {
	u, err := Of(tx, r)
	if err != nil || u.List == 0 {
		return nil, err
	}
	lo, hi := rows.PairsOf(rows.KindKeptStart, u.List)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		if len(it.Value()) <= 1 {
			continue
		}
		o, err := runop.DecodeStart(rows.Clone(it.Value()[1:]))
		if err != nil {
			return nil, fmt.Errorf("%w: kept start: %v", rows.ErrCorrupt, err)
		}
		starts = append(starts, KeptStart{rows.LastNumber(it.Key()), o})
	}
	slices.SortFunc(starts, func(a, b KeptStart) int { return cmp.Compare(a.order, b.order) })
	return starts, it.Err()
}
