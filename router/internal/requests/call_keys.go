package requests

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// This file maps idempotency keys to calls. A call groups a request with its retries, which all share one response. A
// new key from a client starts a call. A key from a link identifies one attempt, and contains the hash of the attempt's
// call.

// sendKeyed appends a request whose idempotency key is new.
func (m *Machine) sendKeyed(tx *core.Tx, o routerop.Send) (p event.Position, duplicate bool, err error) {
	if tx.Feature() < feature.Calls || o.Gather > 1 && o.Once.Forwarded {
		return m.sendRequest(tx, o)
	}
	if o.Once.Forwarded {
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
	hash := ids.KeyedCall(cluster, usedKey(o.Once, tx.Principal()), event.ScanNames(o.Event).Type, o.Once.Digest)
	c := &rows.Call{Hash: hash, Keep: o.Once.Keep}
	if o.Gather > 1 {
		c.Owner = rows.OwnerSingle // The request expects several responses, so the first must not end it.
	}
	return p, false, m.addAttempt(tx, c, p, &o)
}

// sendForwarded appends a request from another cluster.
func (m *Machine) sendForwarded(tx *core.Tx, o routerop.Send) (p event.Position, duplicate bool, err error) {
	hash, keep, ok := forward.CallOf(string(o.Once.Key))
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
		if other, err := rows.GetCall(tx, p); other == nil {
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
		c = &rows.Call{Hash: hash, Keep: int64(min(keep, CallKept)), Index: string(index)}
		tx.Put(index, binary.AppendUvarint([]byte{rows.Version}, uint64(p)))
	}
	return p, false, m.addAttempt(tx, c, p, &o)
}

// callIndexKey returns the key of the row that leads from a forwarded request's hash to its first attempt. The key
// includes the stream. So a link cannot obtain a response from a stream to which it may not send requests.
func callIndexKey(hash ids.Hash, o *routerop.Send) ([]byte, error) {
	stream := o.Stream
	if len(stream) == 0 {
		h, err := event.ScanHeader(o.Event)
		if err != nil {
			return nil, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
		}
		stream = h.DefaultStream()
	}
	sum := ids.Sum("forwarded call", event.Epoch{}, hash[:], stream)
	return append([]byte{rows.KindCallIndex}, sum[:]...), nil
}

func indexedCall(tx *core.Tx, index []byte) (*rows.Call, error) {
	row, err := tx.Get(index)
	if row == nil || err != nil {
		return nil, err
	}
	r := wire.ReadRow(row)
	r.Version(rows.Version)
	first := event.Position(r.Uvarint())
	if err := r.Done(rows.ErrCorrupt, "index of a call"); err != nil {
		return nil, err
	}
	return ownCall(tx, first)
}

// sendRepeated handles a request whose idempotency key was used before. Normally it returns the position of the earlier
// request.
//
// If the earlier request has expired, sendRepeated sends a new attempt. The attempts share one response, so the work is
// still committed once. If a linked cluster has reserved the request, the attempt goes to that cluster.
// There is no new attempt if a local handler has committed effects without responding: it has begun the work.
func (m *Machine) sendRepeated(tx *core.Tx, o routerop.Send, first event.Position) (event.Position, error) {
	c, err := rows.GetCall(tx, first)
	if c == nil || err != nil || o.Once.Forwarded || c.Owner != rows.OwnerTimer {
		return first, err
	}
	r, known, err := rows.GetRequest(tx, c.Last)
	if err != nil || !known || r.State != rows.RequestExpired {
		return c.Last, err
	}
	if c.Holder.IsZero() && (tx.Feature() < feature.ExpiredRepeats || c.Response != 0 || c.HasEffects) {
		return c.Last, nil
	}
	o.Gather = 1
	p, err := m.sendWithUniqueID(tx, o)
	if err != nil {
		return 0, err
	}
	return p, m.addAttempt(tx, c, p, &o)
}
