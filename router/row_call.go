package router

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// call groups a request with its retries (attempts), which all share one response. The row's key is the position of the
// first attempt, so new rows are adjacent in the table. The stored layout is:
//
//	version | uvarints: 0, last, answered, response, keep, until, claimedBy, claimedAt | owner |
//	texts: hash, holder, index
//
// Each later attempt has a row that points to the call's row:
//
//	version | uvarint first attempt | uvarint previous attempt
type call struct {
	first, last event.Position // the positions of the first and the last attempt
	// These are the positions of the attempt that got the successful response, and of that response. Both are 0 while
	// no attempt has succeeded.
	answered, response event.Position
	hash               ids.Hash
	owner              byte
	keep               int64 // how long other clusters must remember the request after an attempt, in nanoseconds
	until              int64 // the earliest time at which the rows may be deleted

	holder    event.Epoch    // the linked cluster that may have begun an attempt, or zero
	claimedBy event.Position // the first attempt that this linked cluster reserved
	claimedAt int64          // when that cluster last claimed an attempt

	// index is the key of the row by which a retry from a linked cluster finds this record. It is empty if the request
	// began in this cluster.
	index string
}

// These values of call.owner say what deletes the rows of a request's attempts: a timer, or the run that sent it.
const (
	ownerTimer = iota
	ownerRun
	ownerSingle // like ownerTimer, but never retried: the request expects several responses, or NameIn named it
)

func callKey(attempt event.Position) []byte { return numberKey(kindCall, uint64(attempt)) }

func putCall(tx *core.Tx, c *call) {
	row := append(make([]byte, 0, 96), rowVersion, 0)
	for _, n := range [...]uint64{
		uint64(c.last), uint64(c.answered), uint64(c.response), uint64(c.keep), uint64(c.until), uint64(c.claimedBy), uint64(c.claimedAt),
	} {
		row = binary.AppendUvarint(row, n)
	}
	row = wire.AppendText(append(row, c.owner), c.hash[:])
	row = wire.AppendText(row, c.holder[:])
	tx.Put(callKey(c.first), wire.AppendText(row, c.index))
}

// putAttempt records the request at p as the latest retry in c. The caller must then store c with putCall.
func putAttempt(tx *core.Tx, c *call, p event.Position) {
	row := binary.AppendUvarint([]byte{rowVersion}, uint64(c.first))
	tx.Put(callKey(p), binary.AppendUvarint(row, uint64(c.last)))
	c.last = p
}

// getCall returns the call to which the request at a position belongs, or nil. A call groups a request with its
// retries, which all share one response.
func getCall(tx *core.Tx, attempt event.Position) (*call, error) {
	if tx.Feature() < feature.Calls {
		return nil, nil
	}
	return readCall(tx.Get, attempt)
}

// viewCall is like getCall, but reads from a read-only view instead of a transaction.
func viewCall(v *core.View, attempt event.Position) (*call, error) {
	return readCall(getterOf(v), attempt)
}

func getterOf(v *core.View) func(key []byte) ([]byte, error) {
	return func(key []byte) ([]byte, error) { return v.Get(machineName, key) }
}

func readCall(get func(key []byte) ([]byte, error), attempt event.Position) (*call, error) {
	row, err := get(callKey(attempt))
	if row == nil || err != nil {
		return nil, err
	}
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	switch first := event.Position(r.Uvarint()); {
	case first >= attempt:
		r.Fail()
	case first != 0:
		return readCall(get, first)
	}
	c := &call{
		first: attempt, last: event.Position(r.Uvarint()), answered: event.Position(r.Uvarint()), response: event.Position(r.Uvarint()),
		keep: int64(r.Uvarint()), until: int64(r.Uvarint()), claimedBy: event.Position(r.Uvarint()), claimedAt: int64(r.Uvarint()),
		owner: r.Byte(),
	}
	copy(c.hash[:], r.Text())
	copy(c.holder[:], r.Text())
	c.index = string(r.Text())
	return c, r.Done(errRow, "call")
}

// recentAttempts is how many of a request's newest retries the leader checks for deliveries in progress.
const recentAttempts = 100

// attempts returns the positions of the request's retries, newest first, followed by its first attempt. The limit
// applies only to the retries.
func (c *call) attempts(get func(key []byte) ([]byte, error), limit int) (list []event.Position, _ error) {
	for p := c.last; p != c.first && len(list) < limit; {
		list = append(list, p)
		row, err := get(callKey(p))
		if err != nil {
			return nil, err
		}
		r := wire.ReadRow(row)
		r.Version(rowVersion)
		first, previous := event.Position(r.Uvarint()), event.Position(r.Uvarint())
		if first != c.first || previous >= p {
			return nil, fmt.Errorf("%w: attempt %d of call %d", errRow, p, c.first)
		}
		p = previous
	}
	return append(list, c.first), nil
}
