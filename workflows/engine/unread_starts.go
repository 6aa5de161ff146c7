package engine

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// A subscription that starts and signals runs acknowledges an event when its signal is in the inbox.
// If the run ends without reading the signal, the event belongs to the next run. So the state keeps
// the event's start until the code has read the signal, and the end of the run executes it again.
//
// The start that makes a run is not kept, because its data is the run's input too. So each run uses
// at least one event, even if its code reads no signal. unread_dropped.go reports the signals that no run gets.

// keptStart is a row: version | edri.v1.StartRun. A plain signal behind a kept start of the same name
// has a row without a start, so that the rows stand for the last signals of the name.
type keptStart struct {
	order uint64
	start startOp
}

func keptPrefix(list uint64, name []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, list), name...)
}

// keptFor returns the start to keep for a run, or nil. A later start has no rights to another workflow's run.
func (o *startOp) keptFor(r *run) []byte {
	if string(o.typ) != string(r.typ) {
		return nil
	}
	return o.kept
}

// keepInherited writes the correlation and the priority of a spawn into its kept message. The sender may
// no longer exist when the start is executed again.
func keepInherited(tx *core.Tx, sender *run, o *startOp) error {
	const correlationField, priorityField = 11, 13
	d, err := readDetails(tx, sender.number)
	if err != nil {
		return err
	}
	kept := wire.AppendBytes(nil, correlationField, o.correlation)
	kept = wire.AppendUint(kept, priorityField, cmp.Or(uint64(o.priority), d.priority))
	f := wire.Walk(o.kept)
	for f.Next() {
		switch {
		case f.Number == correlationField, f.Number == priorityField: // no field may appear twice
		case f.Varint:
			kept = wire.AppendUint(kept, f.Number, f.Value)
		default:
			kept = wire.AppendMessage(kept, f.Number, f.Bytes)
		}
	}
	o.kept = kept
	return f.Err()
}

// keepStart notes a signal that has entered the inbox. start is nil for a plain signal.
func keepStart(tx *core.Tx, r *run, name, start []byte) error {
	u, err := unreadOf(tx, r)
	if err != nil || start == nil && u.of(name).kept == 0 {
		return err
	}
	putKeptStart(tx, r, u, name, start)
	return nil
}

func putKeptStart(tx *core.Tx, r *run, u unreadCounts, name, start []byte) {
	order := tx.Incarnation()
	u.list = cmp.Or(u.list, order)
	u.of(name).kept++
	tx.Put(textKey(kindKeptStart, keptPrefix(u.list, name), order), append([]byte{rowVersion}, start...))
	putUnread(tx, r, u)
}

// dropReadStarts deletes the starts whose signals the code has read. The inbox begins at entry from.
func dropReadStarts(tx *core.Tx, r *run, u *unreadCounts, from uint64) error {
	if u.list == 0 {
		return nil
	}
	inInbox := map[string]uint64{}
	for number := from; number <= r.last; number++ {
		e, err := readEntry(tx, pairKey(kindEntry, r.number, number))
		if err != nil {
			return err
		}
		if string(e.kind) == workflows.KindSignal {
			inInbox[member(e.data, "name").text()]++
		}
	}
	for i := range u.names {
		n := &u.names[i]
		if err := trimStarts(tx, u.list, n, n.inHistory+inInbox[string(n.name)]); err != nil {
			return err
		}
	}
	return nil
}

// trimStarts deletes all but the last rows of a name.
func trimStarts(tx *core.Tx, list uint64, n *unreadName, last uint64) error {
	if n.kept <= last {
		return nil
	}
	prefix := keptPrefix(list, n.name)
	keys, err := keysIn(tx, textKey(kindKeptStart, prefix, 0), textEnd(kindKeptStart, prefix), int(n.kept-last))
	for _, key := range keys {
		tx.Delete(key)
	}
	n.kept = last
	return err
}

// keptStarts returns the starts whose signals a run has not read, in the order of their arrival.
func keptStarts(tx *core.Tx, r *run) (starts []keptStart, err error) {
	u, err := unreadOf(tx, r)
	if err != nil || u.list == 0 {
		return nil, err
	}
	lo, hi := pairsOf(kindKeptStart, u.list)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		if len(it.Value()) <= 1 {
			continue
		}
		o, err := decodeStart(clone(it.Value()[1:]))
		if err != nil {
			return nil, fmt.Errorf("%w: kept start: %v", errRow, err)
		}
		starts = append(starts, keptStart{second(it.Key()), o})
	}
	slices.SortFunc(starts, func(a, b keptStart) int { return cmp.Compare(a.order, b.order) })
	return starts, it.Err()
}

// passUnread is called at the end of a run. next continues it, or is nil.
func (x *execution) passUnread(r, next *run) error {
	switch r.status {
	case statusContinued:
		return moveUnread(x.tx, r, next)
	case statusFailed: // a retry reads the signals
		return nil
	case statusTerminated: // somebody wants the work to stop
		return nil
	}
	return x.startNext(r)
}

// startAfterFailure lets the kept starts of a failed run go before a new one. Only the last run of an id
// can be retried, so nobody else will read their signals.
func (x *execution) startAfterFailure(o *startOp) error {
	if o.kept == nil {
		return nil
	}
	last, err := latestRun(x.tx, o.id)
	if err != nil || last == 0 {
		return err
	}
	r, err := x.Run(last)
	if err != nil || r == nil || r.status != statusFailed || o.keptFor(r) == nil {
		return err
	}
	return x.startNext(r)
}

// startNext executes the kept starts of a run that has ended.
func (x *execution) startNext(r *run) error {
	starts, err := keptStarts(x.tx, r)
	if err != nil || len(starts) == 0 {
		return err
	}
	next, _, err := x.start(starts[0].start, origin{accepted: true})
	if _, ok := errors.AsType[*event.Error](err); ok {
		return nil // the history names the signals as unread
	}
	if err != nil {
		return err
	}
	for _, s := range starts[1:] {
		carryTo(x.tx, next, s.start.signal)
		if err := keepStart(x.tx, next, s.start.signal.name, s.start.kept); err != nil {
			return err
		}
	}
	if err := x.recordSignals(r, workflows.UnhandledPassed, nil, uint64(len(starts))); err != nil {
		return err
	}
	return forgetUnread(x.tx, r)
}
