package calls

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
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A call is a request of a run together with its retries, which share one answer (router/internal/requests/call.go). All requests of a
// run with the same hash belong to one call. If the worker sends no hashes, the request's sequence number takes the
// place of the hash. A run's calls are stored until the run is deleted, or until a retry passes them to a new run.

// caller is implemented by a router that can group a request and its retries into one call, with one answer.
type caller interface {
	CallIn(tx *core.Tx, a router.CallAttempt) (event.Position, error)
	AdoptIn(tx *core.Tx, request event.Position, hash ids.Hash) (adopted bool, _ error)
	ReleaseIn(tx *core.Tx, call event.Position) error
}

var _ caller = (*router.Machine)(nil)

// Requests is the part of the router that sends and cancels requests.
type Requests interface {
	SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error)
	CancelIn(tx *core.Tx, request event.Position) error
}

// Table sends the requests of runs, and stores which requests are retries of an earlier request. It is used for one
// transaction.
type Table struct {
	tx       *core.Tx
	requests Requests
}

// New returns a Table that sends requests through the given router.
func New(tx *core.Tx, requests Requests) Table {
	return Table{tx: tx, requests: requests}
}

// caller returns the router's interface for calls, or nil if the feature level or the router does not support calls. A
// call is a request together with its retries, which share one answer.
func (t *Table) caller() caller {
	if t.tx.Feature() < feature.Calls {
		return nil
	}
	c, _ := t.requests.(caller)
	return c
}

// runCall is the row of a call. A call is a request together with its retries, which share one answer. The stored
// layout is:
//
//	version | uvarints: first, sender | text digest
type runCall struct {
	first  event.Position // the position of the first attempt
	sender uint64         // number of the run that made the last attempt
	digest ids.Hash       // the hash of the last attempt's content, or zero if unknown or not needed
}

func (c *runCall) row() []byte {
	row := binary.AppendUvarint(binary.AppendUvarint([]byte{rows.Version}, uint64(c.first)), c.sender)
	return wire.AppendText(row, c.digest[:])
}

// readCall returns the zero value if the key has no row.
func readCall(tx *core.Tx, key []byte) (runCall, error) {
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return runCall{}, err
	}
	r := wire.ReadRow(row)
	r.Version(rows.Version)
	c := runCall{first: event.Position(r.Uvarint()), sender: r.Uvarint()}
	copy(c.digest[:], r.Text())
	return c, r.Done(rows.ErrCorrupt, "call of a run")
}

// continues reports whether c is another attempt of the earlier request. The same row key does not prove that, because
// a retry of the run may have given the sequence number to other work.
func (c *runCall) continues(earlier *runCall) bool {
	return c.sender == earlier.sender || c.digest == earlier.digest || earlier.digest.IsZero()
}

// sendAttempt appends a request of a run.
func (t *Table) sendAttempt(r *rows.Run, o *runop.SendRequest) (event.Position, error) {
	a := router.CallAttempt{Hash: o.Call, Stream: rows.Clone(o.Stream), Event: rows.Clone(o.Event), Timeout: time.Duration(o.Timeout)}
	calls := t.caller()
	if calls == nil {
		return t.requests.SendIn(t.tx, a.Stream, a.Event, a.Timeout)
	}
	c := runCall{sender: r.Number}
	key := append(rows.NumberKey(rows.KindCall, r.Number), o.Call[:]...)
	if o.Call.IsZero() {
		h, err := event.ScanHeader(o.Event)
		if err != nil {
			return 0, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
		}
		key = rows.PairKey(rows.KindCall, r.Number, o.Seq)
		c.digest = ids.Sum("content of a request", event.Epoch{}, h.Type, o.Stream, h.Subject, h.Data)
		if a.Hash, err = countedCall(t.tx, r, o.Seq, c.digest); err != nil {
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

// countedCall computes the hash that a request shares with its retries, from the request's sequence number. It serves
// workers that send no hash.
func countedCall(tx *core.Tx, r *rows.Run, seq uint64, digest ids.Hash) (ids.Hash, error) {
	cluster, err := tx.Cluster()
	return ids.CountedCall(r.PassedKey(), cluster, seq, digest), err
}

// earlierCall checks whether c is a retry of the request that is stored under the key. If so, it returns the position
// of the first attempt. Otherwise it lets the router forget the stored request, and returns 0.
func (t *Table) earlierCall(key []byte, c *runCall) (event.Position, error) {
	earlier, err := readCall(t.tx, key)
	if err != nil || earlier.first == 0 || c.continues(&earlier) {
		return earlier.first, err
	}
	return 0, t.caller().ReleaseIn(t.tx, earlier.first)
}

// Pass gives the calls of a run to the run that retries it. A call is a request together with its retries, which share
// one answer.
func (t *Table) Pass(r, next *rows.Run) error {
	return t.takeCalls(r, func(name []byte, c *runCall) error {
		t.tx.Put(append(rows.NumberKey(rows.KindCall, next.Number), name...), c.row())
		return nil
	})
}

// Release lets the router forget the calls of a run. A call is a request together with its retries, which share one
// answer.
func (t *Table) Release(r *rows.Run) error {
	return t.takeCalls(r, func(_ []byte, c *runCall) error { return t.caller().ReleaseIn(t.tx, c.first) })
}

// takeCalls deletes the rows of a run's calls. A call is a request together with its retries, which share one answer. f
// gets each call, with the part of its row key that follows the run number.
func (t *Table) takeCalls(r *rows.Run, f func(name []byte, c *runCall) error) error {
	if t.caller() == nil {
		return nil
	}
	lo, hi := rows.PairsOf(rows.KindCall, r.Number)
	keys, err := rows.KeysIn(t.tx, lo, hi, math.MaxInt)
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

// SendRequest executes send_request: it appends the request, and records that the run waits for the response.
func (t *Table) SendRequest(r *rows.Run, c runop.SendRequest) error {
	if row, err := t.tx.Get(rows.PairKey(rows.KindRequest, r.Number, c.Seq)); err != nil {
		return err
	} else if row != nil {
		return event.Errorf(event.CodeInvalid, "send_request: run %s has a request of sequence number %d", r.Name(), c.Seq)
	}
	position, err := t.sendAttempt(r, &c)
	if err != nil {
		return err
	}
	t.tx.Put(rows.PairKey(rows.KindRequest, r.Number, c.Seq), rows.Pair(uint64(position), 0))
	t.tx.Put(rows.NumberKey(rows.KindPosition, uint64(position)), rows.Pair(r.Number, c.Seq))
	return r.Opens()
}

// DropRequest cancels a run's request if it is still open.
func (t *Table) DropRequest(r *rows.Run, seq uint64) error {
	key := rows.PairKey(rows.KindRequest, r.Number, seq)
	row, err := t.tx.Get(key)
	if row == nil || err != nil {
		return err // The request has already ended.
	}
	position, _, err := rows.ParsePair(row, "request of a run")
	if err != nil {
		return err
	}
	t.tx.Delete(key)
	t.tx.Delete(rows.NumberKey(rows.KindPosition, position))
	r.Open--
	if err := t.AdoptRequest(r, seq, event.Position(position)); err != nil {
		return err
	}
	return t.requests.CancelIn(t.tx, event.Position(position))
}
