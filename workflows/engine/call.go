package engine

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router"
)

// All requests of a run with one hash are attempts of one call (router/call.go). In a run with counted ids,
// the sequence number takes the place of the hash. The run keeps its calls
// until it is forgotten, or until a retry passes them on.

// caller is a requestSender that knows calls.
type caller interface {
	CallIn(tx *core.Tx, a router.CallAttempt) (event.Position, error)
	AdoptIn(tx *core.Tx, request event.Position, hash ids.Hash) (adopted bool, _ error)
	ReleaseIn(tx *core.Tx, call event.Position) error
}

var _ caller = (*router.Machine)(nil)

// requestSender is the part of the router that sends and cancels requests.
type requestSender interface {
	SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error)
	CancelIn(tx *core.Tx, request event.Position) error
}

// callTable sends the requests of runs and keeps their calls, in one transaction.
type callTable struct {
	tx       *core.Tx
	requests requestSender
}

// newCallTable returns a table that sends through requests.
func newCallTable(tx *core.Tx, requests requestSender) callTable {
	return callTable{tx: tx, requests: requests}
}

// caller returns nil while requests are not calls.
func (t *callTable) caller() caller {
	if t.tx.Feature() < feature.Calls {
		return nil
	}
	c, _ := t.requests.(caller)
	return c
}

// runCall is the row of a call:
//
//	version | uvarints: first, sender | text digest
type runCall struct {
	first  event.Position // of the first attempt
	sender uint64         // number of the run that made the last attempt
	digest ids.Hash       // of the last attempt's content; zero: not known, or not needed
}

func (c *runCall) row() []byte {
	row := binary.AppendUvarint(binary.AppendUvarint([]byte{rowVersion}, uint64(c.first)), c.sender)
	return wire.AppendText(row, c.digest[:])
}

// readCall returns the zero value if the key has no row.
func readCall(tx *core.Tx, key []byte) (runCall, error) {
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return runCall{}, err
	}
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	c := runCall{first: event.Position(r.Uvarint()), sender: r.Uvarint()}
	copy(c.digest[:], r.Text())
	return c, r.Done(errRow, "call of a run")
}

// continues reports whether c is another attempt of the call with its key. A retry may have given a
// sequence number to other work.
func (c *runCall) continues(earlier *runCall) bool {
	return c.sender == earlier.sender || c.digest == earlier.digest || earlier.digest.IsZero()
}

// sendAttempt appends a request of a run.
func (t *callTable) sendAttempt(r *run, o *sendRequest) (event.Position, error) {
	a := router.CallAttempt{Hash: o.call, Stream: clone(o.stream), Event: clone(o.event), Timeout: time.Duration(o.timeout)}
	calls := t.caller()
	if calls == nil {
		return t.requests.SendIn(t.tx, a.Stream, a.Event, a.Timeout)
	}
	c := runCall{sender: r.number}
	key := append(numberKey(kindCall, r.number), o.call[:]...)
	if o.call.IsZero() {
		h, err := event.ScanHeader(o.event)
		if err != nil {
			return 0, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
		}
		key = pairKey(kindCall, r.number, o.seq)
		c.digest = ids.Sum("content of a request", event.Epoch{}, h.Type, o.stream, h.Subject, h.Data)
		if a.Hash, err = countedCall(t.tx, r, o.seq, c.digest); err != nil {
			return 0, err
		}
	}
	var err error
	if a.Call, err = t.earlierCall(key, &c); err != nil {
		return 0, err
	}
	position, err := calls.CallIn(t.tx, a)
	if err != nil {
		return 0, err
	}
	c.first = cmp.Or(a.Call, position)
	t.tx.Put(key, c.row())
	return position, nil
}

// countedCall returns the hash of a call whose worker gives none.
func countedCall(tx *core.Tx, r *run, seq uint64, digest ids.Hash) (ids.Hash, error) {
	cluster, err := tx.Cluster()
	return ids.CountedCall(r.passedKey(), cluster, seq, digest), err
}

// earlierCall returns the call at a key if c continues it. Otherwise it releases that call and returns 0.
func (t *callTable) earlierCall(key []byte, c *runCall) (event.Position, error) {
	earlier, err := readCall(t.tx, key)
	if err != nil || earlier.first == 0 || c.continues(&earlier) {
		return earlier.first, err
	}
	return 0, t.caller().ReleaseIn(t.tx, earlier.first)
}

// adoptRequest makes a call of an unanswered request that was sent before the feature level rose.
func (t *callTable) adoptRequest(r *run, seq uint64, request event.Position) error {
	calls := t.caller()
	if calls == nil {
		return nil
	}
	hash, err := countedCall(t.tx, r, seq, ids.Hash{})
	if err != nil {
		return err
	}
	adopted, err := calls.AdoptIn(t.tx, request, hash)
	if adopted {
		c := runCall{first: request, sender: r.number}
		t.tx.Put(pairKey(kindCall, r.number, seq), c.row())
	}
	return err
}

// passCalls gives the calls of a run to the run that retries it.
func (t *callTable) passCalls(r, next *run) error {
	return t.takeCalls(r, func(name []byte, c *runCall) error {
		t.tx.Put(append(numberKey(kindCall, next.number), name...), c.row())
		return nil
	})
}

// releaseCalls lets the router forget the calls of a run.
func (t *callTable) releaseCalls(r *run) error {
	return t.takeCalls(r, func(_ []byte, c *runCall) error { return t.caller().ReleaseIn(t.tx, c.first) })
}

// takeCalls deletes the rows of a run's calls, and gives each call to f with the end of its key.
func (t *callTable) takeCalls(r *run, f func(name []byte, c *runCall) error) error {
	if t.caller() == nil {
		return nil
	}
	lo, hi := pairsOf(kindCall, r.number)
	keys, err := keysIn(t.tx, lo, hi, math.MaxInt)
	if err != nil {
		return err
	}
	for _, key := range keys {
		c, err := readCall(t.tx, key)
		if err != nil {
			return err
		}
		t.tx.Delete(key)
		if err := f(key[len(lo):], &c); err != nil {
			return err
		}
	}
	return nil
}
