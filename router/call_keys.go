package router

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/forward"
)

// This file maps idempotency keys to calls. A call groups a request with its retries, which all share one response. A
// new key from a client starts a call. A key from a link identifies one attempt, and contains the hash of the attempt's
// call.

// sendKeyed appends a request whose idempotency key is new.
func (m *requestMachine) sendKeyed(tx *core.Tx, o sendOp) (p event.Position, duplicate bool, err error) {
	if tx.Feature() < feature.Calls || o.gather > 1 && o.once.forwarded {
		return m.sendRequest(tx, o)
	}
	if o.once.forwarded {
		return m.sendForwarded(tx, o)
	}
	p, duplicate, err = m.sendRequest(tx, o)
	if duplicate || err != nil {
		return p, duplicate, err
	}
	cluster, err := tx.Cluster()
	if err != nil {
		return 0, false, err
	}
	hash := ids.KeyedCall(cluster, usedKey(o.once, tx.Principal()), event.ScanNames(o.event).Type, o.once.digest)
	c := &call{hash: hash, keep: o.once.keep}
	if o.gather > 1 {
		c.owner = ownerSingle // The request expects several responses, so the first must not end it.
	}
	return p, false, m.addAttempt(tx, c, p, &o)
}

// sendForwarded appends a request from another cluster.
func (m *requestMachine) sendForwarded(tx *core.Tx, o sendOp) (p event.Position, duplicate bool, err error) {
	hash, keep, ok := forward.CallOf(string(o.once.key))
	if !ok {
		return m.sendRequest(tx, o)
	}
	index, err := callIndexKey(hash, &o)
	if err != nil {
		return 0, false, err
	}
	c, err := indexedCall(tx, index)
	if err != nil {
		return 0, false, err
	}
	p, duplicate, err = m.sendRequest(tx, o)
	if duplicate && err == nil && c == nil {
		if other, err := getCall(tx, p); other == nil {
			return p, true, err // The request first arrived before its cluster had reached feature.Calls.
		}
	}
	if isTaken(duplicate, err) {
		p, err = m.sendWithUniqueID(tx, o)
	}
	if err != nil {
		return 0, false, err
	}
	if c == nil {
		c = &call{hash: hash, keep: int64(min(keep, callKept)), index: string(index)}
		tx.Put(index, binary.AppendUvarint([]byte{rowVersion}, uint64(p)))
	}
	return p, false, m.addAttempt(tx, c, p, &o)
}

// callIndexKey returns the key of the row that leads from a forwarded request's hash to its first attempt. The key
// includes the stream. So a link cannot obtain a response from a stream to which it may not send requests.
func callIndexKey(hash ids.Hash, o *sendOp) ([]byte, error) {
	stream := o.stream
	if len(stream) == 0 {
		h, err := event.ScanHeader(o.event)
		if err != nil {
			return nil, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
		}
		stream = h.DefaultStream()
	}
	sum := ids.Sum("forwarded call", event.Epoch{}, hash[:], stream)
	return append([]byte{kindCallIndex}, sum[:]...), nil
}

func indexedCall(tx *core.Tx, index []byte) (*call, error) {
	row, err := tx.Get(index)
	if row == nil || err != nil {
		return nil, err
	}
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	first := event.Position(r.Uvarint())
	if err := r.Done(errRow, "index of a call"); err != nil {
		return nil, err
	}
	return ownCall(tx, first)
}

// sendRepeated handles a request whose idempotency key was used before. Normally it returns the position of the earlier
// request.
//
// The earlier request may have expired after a linked cluster reserved it. Only that cluster knows the outcome, so
// sendRepeated then sends it a new attempt.
func (m *requestMachine) sendRepeated(tx *core.Tx, o sendOp, first event.Position) (event.Position, error) {
	c, err := getCall(tx, first)
	if c == nil || err != nil || o.once.forwarded || c.owner != ownerTimer {
		return first, err
	}
	r, known, err := getRequest(tx, c.last)
	if err != nil || !known || r.state != requestExpired || c.holder.IsZero() {
		return c.last, err
	}
	o.gather = 1
	p, err := m.sendWithUniqueID(tx, o)
	if err != nil {
		return 0, err
	}
	return p, m.addAttempt(tx, c, p, &o)
}
