package core

import (
	"unsafe"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/store"
)

// Tx is the transaction in which a state machine executes an operation. It gives access to the machine's own table, and
// appends events to the journal. It sees the changes of earlier operations in the same commit.
type Tx struct {
	applier *applier
	tx      *store.Tx
	machine string
	table   store.Table
	granted *Granted // the caller's permissions that the commit carries, or nil
}

// Now returns the time that the leader wrote into the current Raft entry, in nanoseconds since 1970. Timers are set
// relative to this time.
func (t *Tx) Now() int64 { return t.applier.now }

// Stamp returns the current Raft entry's commit time. Unlike Now, it never decreases from one entry to the next.
func (t *Tx) Stamp() int64 { return t.applier.meta.Stamp }

// Feature returns the cluster's feature level. If an operation's behaviour has changed since a release, it must keep
// the old behaviour below the level that introduced the change.
func (t *Tx) Feature() uint32 { return t.applier.meta.Feature }

// Epoch is the cluster's epoch. A restore begins a new one.
func (t *Tx) Epoch() event.Epoch { return t.applier.meta.Epoch }

// Principal returns the sender of the commit. It is empty for an anonymous caller, or for the cluster itself.
func (t *Tx) Principal() string { return t.applier.principal }

// Settles records that the commit ends the delivery of the event at position p, for example by acknowledging it. Events
// that the commit appends afterwards record p as the event that caused them.
func (t *Tx) Settles(p event.Position) { t.applier.cause = p }

// Beside returns the message of the commit's first operation with the given operation number. It returns nil if there
// is none, or if the commit sets the flag `each`, which makes its operations independent.
func (t *Tx) Beside(number uint32) []byte {
	for _, o := range t.applier.together {
		if o.Number == number {
			return o.Body
		}
	}
	return nil
}

// InGroup is like Beside, but searches only the running operation's group. Each operation with the number head begins
// a group, and earlier operations belong to the first group. For example, a client may put several acknowledgements
// into one commit, each followed by its effects.
func (t *Tx) InGroup(head, number uint32) (body []byte) {
	hasHead := false
	for i, o := range t.applier.together {
		if o.Number == head && hasHead {
			if i > t.applier.running {
				break
			}
			body = nil
		}
		hasHead = hasHead || o.Number == head
		if o.Number == number && body == nil {
			body = o.Body
		}
	}
	return body
}

// Position returns the position of the last event, including the events that this commit has appended so far.
func (t *Tx) Position() event.Position { return t.applier.lastPosition() }

// Begin is the position that the first event of this commit has, or would have. It is the
// same for all operations of a commit, and differs between commits that append.
func (t *Tx) Begin() event.Position { return t.applier.meta.Mark.Last + 1 }

// Incarnation issues the next number of a cluster-wide counter, for use as a unique id. No session, subscription,
// schedule or run has had that number before.
func (t *Tx) Incarnation() uint64 { return rows.NextIncarnation(&t.applier.meta) }

// Get returns the value of a key, nil if it is absent. The returned slice is valid until the next change.
func (t *Tx) Get(key []byte) ([]byte, error) { return t.tx.Get(t.table, key) }

// Put sets the value of a key.
func (t *Tx) Put(key, value []byte) {
	t.applier.hash.Row(t.table, key, value, false)
	t.tx.Put(t.table, key, value)
}

// Delete removes a key.
func (t *Tx) Delete(key []byte) {
	t.applier.hash.Row(t.table, key, nil, true)
	t.tx.Delete(t.table, key)
}

// Scan iterates over the keys in [lo, hi) in ascending or descending order. A nil bound means no limit.
func (t *Tx) Scan(lo, hi []byte, reverse bool) *store.Iterator {
	return t.tx.Scan(t.table, lo, hi, reverse)
}

// In returns the same transaction, but with access to the table of the named state machine. Use it to call that
// machine's methods. It panics if there is no such machine.
func (t *Tx) In(machine string) *Tx {
	return &Tx{applier: t.applier, tx: t.tx, machine: machine, table: t.applier.tables.Of(machine), granted: t.granted}
}

// Attempt calls f, which must use only the transaction that it is given. If f returns an error, Attempt rolls back all
// its changes (rows, events, change notifications, issued unique numbers) and returns the error. The operation may go
// on if the error is an *event.Error.
func (t *Tx) Attempt(f func(*Tx) error) error {
	began := t.applier.savepoint()
	attempt := *t
	attempt.tx = t.tx.Scratch()
	if err := f(&attempt); err != nil {
		attempt.tx.Discard()
		t.applier.rollback(began)
		return err
	}
	attempt.tx.Merge()
	return nil
}

// Append appends an event, encoded by event.AppendEvent, to a stream. An empty stream means the event's subject, or
// else its source. It works like a client's append.
//
// For a duplicate, it returns the original position and revision 0. A conflict of ids or revisions is an *event.Error,
// after which the operation may continue. Data and names are checked against the highest limits that a cluster can
// have.
func (t *Tx) Append(stream string, expected event.Expected, encoded []byte) (event.Position, event.Revision, error) {
	longest := t.longestName()
	h, err := event.CheckEncodedWithin(encoded, event.MaxDataBytes, longest)
	if err != nil {
		return 0, 0, event.AsError(err)
	}
	a := codec.Append{Stream: unsafe.Slice(unsafe.StringData(stream), len(stream)), Expected: expected, Event: encoded} // only reads the name
	if stream == "" {
		a.Stream = h.DefaultStream()
	}
	if err := checkStream(a.Stream, longest); err != nil {
		return 0, 0, err
	}
	f := h.Fingerprint()
	r, err := t.applier.append(t.tx, &a, &f)
	return r.Position, r.Revision, err
}

// longestName returns the limit in bytes for names in the events that state machines append. Entries from below
// feature.LongNames have a lower limit.
func (t *Tx) longestName() int {
	if t.Feature() < feature.LongNames {
		return event.MaxNameBytes
	}
	return event.MaxStreamBytes
}

// checkStream checks the name of a stream.
func checkStream(name []byte, longest int) *event.Error {
	if longest <= event.MaxNameBytes {
		return event.AsError(event.CheckName("stream", name))
	}
	return event.AsError(event.CheckStream("stream", name))
}
