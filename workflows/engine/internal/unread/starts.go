package unread

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A start operation with a signal only sends that signal if its run already exists. The start is
// acknowledged as soon as the signal is stored. If the run ends without reading the signal, the next run must get it.
// So the start operation is stored until the code has read the signal, and is executed again if the run ends first.
//
// The operation that creates a run is not stored, because its data is also the run's input. So each run uses up at
// least one event, even if its code reads no signal. dropped.go reports the signals that no run gets.

// Field numbers of edri.v1.StartRun.
const (
	correlationField = 11
	priorityField    = 13
	causeField       = 16
)

// KeptStart is a start operation that has signaled an existing run. It is stored while the signal is unread, so that it
// can be repeated if the run ends. The stored layout is: version | edri.v1.StartRun.
//
// The rows must correspond to the newest signals of one name. So a later plain signal with that name gets a row too,
// which holds no operation.
type KeptStart struct {
	order uint64
	Start runop.Start
}

// Passes reports whether the signal goes to a new run if its run ends with this status. Without pass_signal, it does not
// undo a cancel or a timeout, and does not repeat a start whose cause or reuse policy names one run.
func (s *KeptStart) Passes(end rows.Status) bool {
	if s.Start.PassSignal {
		return end != rows.StatusTerminated
	}
	return (end == rows.StatusCompleted || end == rows.StatusFailed) && len(s.Start.Cause) == 0 && s.Start.Reuse == runop.ReuseAlways
}

// IsTracked reports whether the cluster follows a start's signal until a run has read it.
func IsTracked(tx *core.Tx, o *runop.Start) bool {
	return o.PassSignal || o.Signal != nil && o.Conflict == runop.ConflictUse && tx.Feature() >= feature.SignalsOfStarts
}

// StartToKeep returns the encoded start to store with the run r that gets its signal, or nil if none is stored.
//
// The result is nil if r belongs to another workflow, because the repeated start would have no permissions on r.
func StartToKeep(tx *core.Tx, o *runop.Start, r *rows.Run) []byte {
	if !IsTracked(tx, o) || string(o.Type) != string(r.Type) {
		return nil
	}
	// Without pass_signal, all starts of one id by one handler or step get the same default cause. Two runs must not share
	// it, so the repeated start has none. A spawn's default cause looks like a chosen one, so it stays.
	if !o.PassSignal && bytes.HasSuffix(o.Cause, []byte("/id/"+string(o.ID))) {
		return appendWithout(nil, o.Encoded, causeField)
	}
	return o.Encoded
}

// appendWithout appends the fields of a valid message, except for those with the given numbers.
func appendWithout(dst, message []byte, numbers ...uint32) []byte {
	for f := wire.Walk(message); f.Next(); {
		switch {
		case slices.Contains(numbers, f.Number):
		case f.Varint:
			dst = wire.AppendUint(dst, f.Number, f.Value)
		default:
			dst = wire.AppendMessage(dst, f.Number, f.Bytes)
		}
	}
	return dst
}

// KeptPrefix returns the common key prefix of the KeptStart rows for one list id (Counts.List) and signal name.
func KeptPrefix(list uint64, name []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, list), name...)
}

// KeepInherited is called when a run (the sender) starts an independent run. It writes the inherited correlation id and
// priority into o.Encoded, the stored copy of the start. The sender may no longer exist when that copy is executed.
func KeepInherited(tx *core.Tx, sender *rows.Run, o *runop.Start) error {
	d, err := rows.ReadDetails(tx, sender.Number)
	if err != nil {
		return err
	}
	kept := wire.AppendBytes(nil, correlationField, o.Correlation)
	kept = wire.AppendUint(kept, priorityField, cmp.Or(uint64(o.Priority), d.Priority))
	o.Encoded = appendWithout(kept, o.Encoded, correlationField, priorityField) // no field may appear twice
	return nil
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
	inInbox, err := pendingSignals(tx, r, from)
	if err != nil {
		return err
	}
	for i := range u.Names {
		n := &u.Names[i]
		if err := trimStarts(tx, u.List, n, n.InHistory+inInbox[string(n.Name)]); err != nil {
			return err
		}
	}
	return nil
}

// pendingSignals counts a run's signals by name, from an input's number on. It includes the held signals.
func pendingSignals(tx *core.Tx, r *rows.Run, from uint64) (map[string]uint64, error) {
	counts := map[string]uint64{}
	_, hi := rows.PairsOf(rows.KindEntry, r.Number)
	it := tx.Scan(rows.PairKey(rows.KindEntry, r.Number, from), hi, false)
	defer it.Close()
	for it.Next() {
		e, err := rows.ParseEntry(it.Value())
		if err != nil {
			return nil, err
		}
		if string(e.Kind) == run.KindSignal {
			counts[jsonread.Member(e.Data, "name").Text()]++
		}
	}
	return counts, it.Err()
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
		s, err := parseKeptStart(it.Key(), it.Value())
		if err != nil {
			return nil, err
		}
		starts = append(starts, s)
	}
	slices.SortFunc(starts, func(a, b KeptStart) int { return cmp.Compare(a.order, b.order) })
	return starts, it.Err()
}

// parseKeptStart decodes a row that holds a start operation.
func parseKeptStart(key, row []byte) (KeptStart, error) {
	o, err := runop.DecodeStart(rows.Clone(row[1:]))
	if err != nil {
		return KeptStart{}, fmt.Errorf("%w: kept start: %v", rows.ErrCorrupt, err)
	}
	return KeptStart{rows.LastNumber(key), o}, nil
}
