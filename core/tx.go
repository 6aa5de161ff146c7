package core

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/store"
)

// Tx is the transaction of a state machine's operation. It has the machine's own
// table, with the changes of the operations before it in the same commit, and the
// journal.
type Tx struct {
	core    *State
	tx      *store.Tx
	machine string
	table   store.Table
	granted *Granted // nil: none were sealed
}

// Now is the time of the entry, by which timers are set, in nanoseconds since 1970.
func (t *Tx) Now() int64 { return t.core.now }

// Stamp is the entry's place in time, never less than that of an earlier entry.
func (t *Tx) Stamp() int64 { return t.core.meta.Stamp }

// Feature is the cluster's feature level. An operation whose effects have changed since
// a released version has the old ones below the level that brought the new ones.
func (t *Tx) Feature() uint32 { return t.core.meta.Feature }

// Epoch is the cluster's epoch. A restore begins a new one.
func (t *Tx) Epoch() event.Epoch { return t.core.meta.Epoch }

// Principal is who has sent the commit; empty: anonymous, or the cluster itself.
func (t *Tx) Principal() string { return t.core.principal }

// Settles says that the commit settles the delivery of an event: its further events were
// caused by it.
func (t *Tx) Settles(p event.Position) { t.core.cause = p }

// Beside returns the message of the commit's first operation with a number. It returns nil if there is
// none, or if each operation of the commit stands for itself.
func (t *Tx) Beside(number uint32) []byte {
	for _, o := range t.core.together {
		if o.number == number {
			return o.body
		}
	}
	return nil
}

// Position is that of the last event, with those of this commit so far.
func (t *Tx) Position() event.Position { return t.core.lastPosition() }

// Begin is the position that the first event of this commit has, or would have. It is the
// same for all operations of a commit, and differs between commits that append.
func (t *Tx) Begin() event.Position { return t.core.meta.Mark.Last + 1 }

// Incarnation returns a number that no session, subscription, schedule or run
// had before.
func (t *Tx) Incarnation() uint64 { return t.core.nextIncarnation() }

// Get returns the value of a key, nil if it is absent. It is valid until the
// next change.
func (t *Tx) Get(key []byte) ([]byte, error) { return t.tx.Get(t.table, key) }

// Put sets the value of a key.
func (t *Tx) Put(key, value []byte) {
	t.core.hashRow(t.table, key, value, false)
	t.tx.Put(t.table, key, value)
}

// Delete removes a key.
func (t *Tx) Delete(key []byte) {
	t.core.hashRow(t.table, key, nil, true)
	t.tx.Delete(t.table, key)
}

// Scan iterates over the keys in [lo, hi) in ascending or descending order; a
// nil bound is none.
func (t *Tx) Scan(lo, hi []byte, reverse bool) *store.Iterator {
	return t.tx.Scan(t.table, lo, hi, reverse)
}

// In returns the same transaction with the table of another machine, for that machine's
// methods. It panics if there is no such machine.
func (t *Tx) In(machine string) *Tx {
	return &Tx{core: t.core, tx: t.tx, machine: machine, table: t.core.tables.of(machine), granted: t.granted}
}

// Attempt calls f, which must use only the transaction that it is given. If f returns an
// error, Attempt takes back all its changes (rows, events, notes, incarnations) and returns
// the error. The operation may go on if the error is an *event.Error.
func (t *Tx) Attempt(f func(*Tx) error) error {
	began := t.core.savepoint()
	attempt := *t
	attempt.tx = t.tx.Scratch()
	if err := f(&attempt); err != nil {
		attempt.tx.Discard()
		t.core.rollback(began)
		return err
	}
	attempt.tx.Merge()
	return nil
}

// Append appends an event, encoded by event.AppendEvent, to a stream (empty: the
// event's subject, else its source). It works like a client's append: within the window
// the same event again is a duplicate, at the position returned and with revision 0.
// Other content and another revision than expected are *event.Error, after which the
// operation may go on. Data and names are held to the limits that no cluster exceeds.
func (t *Tx) Append(stream string, expected event.Expected, encoded []byte) (event.Position, event.Revision, error) {
	longest := event.MaxStreamBytes
	if t.Feature() < feature.LongNames {
		longest = event.MaxNameBytes
	}
	h, err := event.CheckEncodedWithin(encoded, event.MaxDataBytes, longest)
	if err != nil {
		return 0, 0, event.AsError(err)
	}
	a := appendOp{stream: []byte(stream), expected: expected, event: encoded}
	if stream == "" {
		a.stream = h.DefaultStream()
	}
	if err := checkStream(a.stream, longest); err != nil {
		return 0, 0, err
	}
	f := h.Fingerprint()
	r, err := t.core.append(t.tx, &a, &f)
	return r.position, r.revision, err
}
