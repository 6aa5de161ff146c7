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

// caller is a Requests that knows calls.
type caller interface {
	CallIn(tx *core.Tx, a router.CallAttempt) (event.Position, error)
	AdoptIn(tx *core.Tx, request event.Position, hash ids.Hash) (adopted bool, _ error)
	ReleaseIn(tx *core.Tx, call event.Position) error
}

var _ caller = (*router.Machine)(nil)

// caller returns nil while requests are not calls.
func (w *work) caller() caller {
	if w.tx.Feature() < feature.Calls {
		return nil
	}
	c, _ := w.m.requests.(caller)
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

// runCall returns the zero value if the key has no row.
func (w *work) runCall(key []byte) (runCall, error) {
	row, err := w.tx.Get(key)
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
func (w *work) sendAttempt(r *run, o *sendRequest) (event.Position, error) {
	a := router.CallAttempt{Hash: o.call, Stream: clone(o.stream), Event: clone(o.event), Timeout: time.Duration(o.timeout)}
	calls := w.caller()
	if calls == nil {
		return w.m.requests.SendIn(w.tx, a.Stream, a.Event, a.Timeout)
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
		if a.Hash, err = w.countedCall(r, o.seq, c.digest); err != nil {
			return 0, err
		}
	}
	var err error
	if a.Call, err = w.earlierCall(key, &c); err != nil {
		return 0, err
	}
	position, err := calls.CallIn(w.tx, a)
	if err != nil {
		return 0, err
	}
	c.first = cmp.Or(a.Call, position)
	w.tx.Put(key, c.row())
	return position, nil
}

// countedCall returns the hash of a call whose worker gives none.
func (w *work) countedCall(r *run, seq uint64, digest ids.Hash) (ids.Hash, error) {
	cluster, err := w.tx.Cluster()
	return ids.CountedCall(r.passedKey(), cluster, seq, digest), err
}

// earlierCall returns the call at a key if c continues it. Otherwise it releases that call and returns 0.
func (w *work) earlierCall(key []byte, c *runCall) (event.Position, error) {
	earlier, err := w.runCall(key)
	if err != nil || earlier.first == 0 || c.continues(&earlier) {
		return earlier.first, err
	}
	return 0, w.caller().ReleaseIn(w.tx, earlier.first)
}

// adoptRequest makes a call of an unanswered request that was sent before the feature level rose.
func (w *work) adoptRequest(r *run, seq uint64, request event.Position) error {
	calls := w.caller()
	if calls == nil {
		return nil
	}
	hash, err := w.countedCall(r, seq, ids.Hash{})
	if err != nil {
		return err
	}
	adopted, err := calls.AdoptIn(w.tx, request, hash)
	if adopted {
		c := runCall{first: request, sender: r.number}
		w.tx.Put(pairKey(kindCall, r.number, seq), c.row())
	}
	return err
}

// passCalls gives the calls of a run to the run that retries it.
func (w *work) passCalls(r, next *run) error {
	return w.takeCalls(r, func(name []byte, c *runCall) error {
		w.tx.Put(append(numberKey(kindCall, next.number), name...), c.row())
		return nil
	})
}

// releaseCalls lets the router forget the calls of a run.
func (w *work) releaseCalls(r *run) error {
	return w.takeCalls(r, func(_ []byte, c *runCall) error { return w.caller().ReleaseIn(w.tx, c.first) })
}

// takeCalls deletes the rows of a run's calls, and gives each call to f with the end of its key.
func (w *work) takeCalls(r *run, f func(name []byte, c *runCall) error) error {
	if w.caller() == nil {
		return nil
	}
	lo, hi := pairsOf(kindCall, r.number)
	keys, err := w.keysIn(lo, hi, math.MaxInt)
	if err != nil {
		return err
	}
	for _, key := range keys {
		c, err := w.runCall(key)
		if err != nil {
			return err
		}
		w.tx.Delete(key)
		if err := f(key[len(lo):], &c); err != nil {
			return err
		}
	}
	return nil
}
