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

// call is the row of a call. Its key is the position of the first attempt, so new rows are adjacent in the table.
//
//	version | uvarints: 0, last, answered, response, keep, until, claimedBy, claimedAt | owner | texts: hash, holder, index
//
// Each later attempt has a row that points to the call's row:
//
//	version | uvarint first attempt | uvarint previous attempt
type call struct {
	first, last event.Position // the positions of the first and the last attempt
	// answered is the attempt that got the successful response; 0: none has.
	answered, response event.Position
	hash               ids.Hash
	owner              byte
	keep               int64 // how long other clusters must know the call after an attempt, in nanoseconds
	until              int64 // the earliest time at which the rows may be deleted

	holder    event.Epoch    // the cluster that may have begun an attempt; zero: none
	claimedBy event.Position // the first attempt that the holder has claimed
	claimedAt int64          // the time of the holder's last claim

	// index is the key of the row by which links find the call. It is empty if the call began in this cluster.
	index string
}

// The owner of a call decides when its rows are deleted.
const (
	ownerTimer = iota
	ownerRun
	ownerSingle // like ownerTimer, for a call with only one attempt: a gather, or a request from NameIn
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

// putAttempt makes a request the last attempt of a call. The caller writes the call's row.
func putAttempt(tx *core.Tx, c *call, p event.Position) {
	row := binary.AppendUvarint([]byte{rowVersion}, uint64(c.first))
	tx.Put(callKey(p), binary.AppendUvarint(row, uint64(c.last)))
	c.last = p
}

// getCall returns the call that has an attempt at a position, nil if there is none.
func getCall(tx *core.Tx, attempt event.Position) (*call, error) {
	if tx.Feature() < feature.Calls {
		return nil, nil
	}
	return readCall(tx.Get, attempt)
}

// viewCall is getCall outside apply.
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

// recentAttempts is how many of a call's newest attempts the leader checks for deliveries in progress.
const recentAttempts = 100

// attempts returns the positions of at most limit attempts, newest first, followed by the call's first attempt.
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
